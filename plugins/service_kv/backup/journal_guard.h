// Ends continuous backup before the change journals become too large for this node. The journals'
// own limits are replicated state, and so cannot depend on a node's disk or its other shards.
#ifndef GREY_SERVICE_KV_JOURNAL_GUARD_H_
#define GREY_SERVICE_KV_JOURNAL_GUARD_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "request/router.h"
#include "runtime/component.h"

namespace grey::kv {

// On loop 0.
class JournalGuard final : public Component, private Task {
 public:
  explicit JournalGuard(RouterShared* shared);

  void stop(Stopped stopped) override;

 private:
  void resized(JournalSize from, JournalSize to);  // on any loop
  void run() noexcept override;                    // checks the disk
  void checked(std::optional<uint64_t> free_bytes);
  void close_chains(const std::string& reason);

  RouterShared* const shared_;
  const Ref<Instrument> gauge_;
  Ref<Timer> timer_;
  std::atomic<uint64_t> stored_bytes_{0};
  std::atomic<uint64_t> stored_entries_{0};
  std::atomic<uint64_t> grown_bytes_{0};
  bool checking_ = false;  // on a worker
  uint64_t next_close_ns_ = 0;
  Stopped stopped_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_JOURNAL_GUARD_H_
