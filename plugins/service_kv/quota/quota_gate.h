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
#include "quota/quota_ledger.h"

namespace grey::kv {

// Any loop. While no quota is exceeded, a check costs one atomic load.
class QuotaGate {
 public:
  void update(const std::vector<QuotaStatus>& quotas);

  bool any_exceeded() const { return any_exceeded_; }
  // The error message, if a write that adds data to the key is refused.
  std::optional<std::string> refusal_of_key(std::string_view key) const;

 private:
  std::atomic<bool> any_exceeded_{false};
  mutable StripedMutex mutex_;
  std::vector<std::pair<std::string, std::string>> exceeded_;  // prefix and message
};

// Percent-encodes all but letters, digits and harmless punctuation, for messages and metric labels.
std::string printable_prefix(std::string_view prefix);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_QUOTA_GATE_H_
