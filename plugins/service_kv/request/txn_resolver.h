// The second phase of transactions: sends the outcome to participants, and then lets the home
// forget it. Many transactions share each log entry.
#ifndef GREY_SERVICE_KV_TXN_RESOLVER_H_
#define GREY_SERVICE_KV_TXN_RESOLVER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "request/internal_calls.h"
#include "shard/txn_steps.h"

namespace grey::kv {

// On one loop. Each step is tried for a few seconds; what fails is left to the lock keepers.
class TxnResolver {
 public:
  // The argument is true once the step is committed. May be empty.
  using Done = std::function<void(bool)>;

  explicit TxnResolver(InternalCalls* calls) : calls_(calls) {}

  void resolve(uint32_t group, const Resolution& resolution, Done done);
  // Resolves a committed transaction in all participants, then erases its decision. The
  // resolves wait up to a millisecond for send_resolves().
  // `abandoned`: the caller is not its coordinator.
  void complete(const Resolution& resolution, uint32_t home,
                const std::vector<Participant>& participants, bool abandoned, Done done);
  // Call it before another step: sharing its message and log sync makes resolves almost free,
  // whereas a sync of their own would delay that step.
  void send_resolves();

 private:
  struct Batch {
    TxnList list;
    std::vector<Done> waiters;
  };
  // By group, and whether the transactions are abandoned.
  using Batches = std::map<std::pair<uint32_t, bool>, Batch>;

  void add_resolve(uint32_t group, const Resolution& resolution, Done done);
  void finish(uint32_t home, const Resolution& resolution, bool abandoned, Done done);
  void send(Batches&& batches);

  InternalCalls* const calls_;
  Batches resolves_;
  Batches finishes_;
  bool send_is_due_ = false;
  bool send_is_timed_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_RESOLVER_H_
