// Stores the transactions that may be partial after a recovery next to the recovery's report, so
// that the cluster's status lists them until an operator acknowledges it.
#ifndef GREY_SERVICE_KV_RECOVERY_PARTIAL_TXNS_H_
#define GREY_SERVICE_KV_RECOVERY_PARTIAL_TXNS_H_

#include <string>
#include <vector>

#include "grey/host.h"
#include "request/txn_shared.h"
#include "runtime/component.h"

namespace grey::kv {

class Control;

inline constexpr size_t kListedPartialTxns = 5;

// Adds a report that names the transaction, its shard and the `node` that logged its key. Beyond
// kListedPartialTxns, one further report says that there are more. False: nothing has changed.
bool record_partial_txn(ControlState* state, const PartialTxn& txn, const std::string& node);

// On loop 0, except for report().
class PartialTxns final : public JobComponent {
 public:
  PartialTxns(Host* host, Control* control)
      : JobComponent(host->loop(0)), host_(host), control_(control) {}

  // Logs the transaction with its key, and records it without. Any loop.
  void report(const PartialTxn& txn);

 private:
  void enqueue(const PartialTxn& txn);
  Async<> write();

  Host* const host_;
  Control* const control_;
  std::vector<PartialTxn> unwritten_;  // a write is in flight unless it is empty
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_PARTIAL_TXNS_H_
