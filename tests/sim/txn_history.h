// What clients saw of transactions on keys whose values are lists of unique elements.
#ifndef GREY_TESTS_SIM_TXN_HISTORY_H_
#define GREY_TESTS_SIM_TXN_HISTORY_H_

#include <cstdint>
#include <string>
#include <vector>

namespace grey::sim {

// A missing key is an empty list at revision 0.
struct ListRead {
  std::string key;
  std::vector<uint64_t> list;
  uint64_t revision = 0;
};

struct ListWrite {
  std::string key;
  uint64_t element = 0;   // not 0, and unique in the history
  uint64_t revision = 0;  // 0: the client did not learn it
  bool replaces = false;  // the element starts a new list instead of being appended
};

enum class TxnFate { committed, failed, unknown };

// It writes a key at most once, and its reads precede its writes.
struct HistoryTxn {
  TxnFate fate = TxnFate::unknown;
  uint64_t invoked_ns = 0;
  uint64_t returned_ns = 0;  // only if it committed
  std::vector<ListRead> reads;
  std::vector<ListWrite> writes;
};

using TxnHistory = std::vector<HistoryTxn>;

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_TXN_HISTORY_H_
