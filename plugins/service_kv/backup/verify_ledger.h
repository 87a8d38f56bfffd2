// This node's copy of the VerifyProgress. It is stored (docs/formats/data-directory.md) and shared
// with the other members, so that any node can continue an interrupted comparison.
#ifndef GREY_SERVICE_KV_VERIFY_LEDGER_H_
#define GREY_SERVICE_KV_VERIFY_LEDGER_H_

#include <set>

#include "backup/verify_progress.h"
#include "request/router.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

inline constexpr char kVerifyProgressPath[] = "service_kv/verify-progress";
inline constexpr uint32_t kVerifyProgressLevel = 6;  // the feature level of the message

// On loop 0.
class VerifyLedger {
 public:
  // Blocking. An unreadable file counts as none. `scope` runs the saves.
  VerifyLedger(Scope* scope, RouterShared* shared, uint64_t period_ms);

  const VerifyProgress& progress() const { return progress_; }
  void merge(const VerifyProgress& other);
  // Another node, whose progress is unknown, makes the round that is due.
  void assume_round(uint64_t now_ms);
  // Stores and sends what has changed, and updates the metrics. Call every second.
  void publish(const Topology& topology);

 private:
  void show();
  Async<> save();

  Scope* const scope_;
  RouterShared* const shared_;
  Host* const host_;
  const uint64_t period_ms_;
  const Ref<Instrument> success_gauge_;
  const Ref<Instrument> overdue_gauge_;
  VerifyProgress progress_;
  std::set<uint32_t> informed_;  // nodes that have been sent `progress_`
  uint64_t resend_at_ns_ = 0;
  bool is_saved_ = false;
  bool is_saving_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERIFY_LEDGER_H_
