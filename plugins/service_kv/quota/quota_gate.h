// Decides whether a quota refuses a client's write, on the node that receives it.
#ifndef GREY_SERVICE_KV_QUOTA_GATE_H_
#define GREY_SERVICE_KV_QUOTA_GATE_H_

#include <atomic>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "grey/common/striped_mutex.h"
#include "grey/kv_transactions.h"
#include "quota/quota_ledger.h"

namespace grey::kv {

// Any loop. While no quota is exceeded, a check costs one atomic load.
class QuotaGate {
 public:
  void update(const std::vector<QuotaStatus>& quotas);

  // These two return the error message if the request could add data to an exceeded quota.
  std::optional<std::string> refusal_of(const KvRequest& request) const;
  // Both branches count, because the compares have not been evaluated yet.
  std::optional<std::string> refusal_of(const KvTxnRequest& request) const;

  bool any_exceeded() const { return any_exceeded_; }
  std::optional<std::string> refusal_of_key(std::string_view key) const;

 private:
  std::atomic<bool> any_exceeded_{false};
  mutable StripedMutex mutex_;
  std::vector<std::pair<std::string, std::string>> exceeded_;  // prefix and message
};

// These two return a handler that reports kQuotaExceeded as `code` with `message`, and passes other
// responses on unchanged. It deletes itself after its one response.
KvDone* explain_quota_refusal(KvCode code, std::string message, KvDone* done);
KvTransactionDone* explain_quota_refusal(KvCode code, std::string message, KvTransactionDone* done);

// Percent-encodes all but letters, digits and harmless punctuation, for messages and metric labels.
std::string printable_prefix(std::string_view prefix);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_QUOTA_GATE_H_
