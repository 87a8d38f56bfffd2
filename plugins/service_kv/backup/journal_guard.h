// Ends continuous backup before the change journals become too large for this node. The journals'
// own limits are replicated state, and so cannot depend on a node's disk or its other shards.
#ifndef GREY_SERVICE_KV_JOURNAL_GUARD_H_
#define GREY_SERVICE_KV_JOURNAL_GUARD_H_

#include <atomic>
#include <cstdint>
#include <string>

#include "request/router.h"
#include "runtime/scope.h"

namespace grey::kv {

// On loop 0.
class JournalGuard {
 public:
  JournalGuard(Scope* scope, RouterShared* shared);

 private:
  void resized(JournalSize from, JournalSize to);  // on any loop
  Async<> watch_disk();
  Async<> check_disk();
  void close_chains(const std::string& reason);

  Scope* const scope_;
  RouterShared* const shared_;
  const Ref<Instrument> gauge_;
  std::atomic<uint64_t> stored_bytes_{0};
  std::atomic<uint64_t> stored_entries_{0};
  std::atomic<uint64_t> grown_bytes_{0};
  Signal grown_;
  bool watching_ = false;
  uint64_t next_close_ns_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_JOURNAL_GUARD_H_
