// Checks a list-append history for strict serializability.
//
// The lists and revisions that clients saw give the order of each key's versions. The history is
// rejected if those contradict each other, or if the write-write, write-read, read-write and
// real-time dependencies form a cycle. A transaction of unknown outcome counts as committed if one
// of its elements was read, and is ignored otherwise.
#ifndef GREY_TESTS_SIM_SERIALIZABILITY_H_
#define GREY_TESTS_SIM_SERIALIZABILITY_H_

#include <string>

#include "txn_history.h"

namespace grey::sim {

// Describes the first anomaly, or returns "".
std::string find_anomaly(const TxnHistory& history);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SERIALIZABILITY_H_
