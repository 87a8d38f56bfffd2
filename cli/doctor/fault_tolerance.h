// Advice for clusters that tolerate fewer failures than their size allows: two with five or six
// nodes, three with seven or more.
#ifndef GREY_CLI_DOCTOR_FAULT_TOLERANCE_H_
#define GREY_CLI_DOCTOR_FAULT_TOLERANCE_H_

#include <optional>

#include "doctor/documents.h"
#include "doctor/finding.h"

namespace greyctl::doctor {

// Needs only the members and stats documents. Null if the factor is high enough or unknown.
std::optional<Finding> replication_factor_advice(const Documents& documents);

// The same, but also reports a healthy cluster that falls short for another reason.
std::optional<Finding> fault_tolerance_advice(const Documents& documents);

}  // namespace greyctl::doctor

#endif  // GREY_CLI_DOCTOR_FAULT_TOLERANCE_H_
