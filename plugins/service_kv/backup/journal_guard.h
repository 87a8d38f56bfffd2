// Ends continuous backup before the change journals fill this node's disk. The journals' own limits
// are replicated state, and so cannot depend on a node's free space.
#ifndef GREY_SERVICE_KV_JOURNAL_GUARD_H_
#define GREY_SERVICE_KV_JOURNAL_GUARD_H_

#include <atomic>
#include <cstdint>
#include <optional>

#include "request/router.h"
#include "runtime/component.h"

namespace grey::kv {

// On loop 0.
class JournalGuard final : public Component {
 public:
  explicit JournalGuard(RouterShared* shared);

  void stop(Stopped stopped) override;

 private:
  void resized(int64_t change_bytes);  // on any loop
  void check();
  void checked(std::optional<uint64_t> free_bytes);

  RouterShared* const shared_;
  const Ref<Instrument> gauge_;
  std::atomic<int64_t> stored_bytes_{0};
  std::atomic<uint64_t> grown_bytes_{0};
  bool checking_ = false;  // on a worker
  uint64_t next_close_ns_ = 0;
  Stopped stopped_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_JOURNAL_GUARD_H_
