// Tells a health check whether one of the node's event loops is blocked. Since SDK 1.3.
#ifndef GREY_GLUE_BLOCKED_LOOP_H_
#define GREY_GLUE_BLOCKED_LOOP_H_

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "grey/glue/ref.h"
#include "grey/notices.h"

namespace grey {

// The topics of the kernel's notices while a loop is blocked, and while one waits for the disk.
inline constexpr char kBlockedLoopTopic[] = "loops.blocked";
inline constexpr char kLoopDiskWaitTopic[] = "loops.disk_wait";

struct BlockedLoop {
  std::string problem;
  bool waits_for_disk = false;  // a restart would not help, so a liveness check should pass
};

// Any thread.
inline std::optional<BlockedLoop> find_blocked_loop(Object* host) {
  struct Finder final : NoticeVisitor {
    void notice(NoticeKind /*kind*/, const char* topic, const char* text) noexcept override {
      const bool waits_for_disk = std::string_view(topic) == kLoopDiskWaitTopic;
      if (!found && (waits_for_disk || std::string_view(topic) == kBlockedLoopTopic)) {
        found = BlockedLoop{text, waits_for_disk};
      }
    }
    std::optional<BlockedLoop> found;
  } finder;
  if (const auto notices = query_interface<Notices>(host)) notices->visit(&finder);
  return std::move(finder.found);
}

}  // namespace grey

#endif  // GREY_GLUE_BLOCKED_LOOP_H_
