#include "daemon/notice_board.h"

#include "daemon/host_metrics.h"

namespace greyd {

void NoticeBoard::set(const char* topic, grey::NoticeKind kind, const char* text) noexcept {
  std::unique_lock lock(mutex_);
  if (!text || *text == '\0') {
    notices_.erase(topic);
  } else {
    notices_[topic] = {kind, text};
  }
  lock.unlock();
  const auto observer = observers_.find(topic);
  if (observer != observers_.end()) observer->second(text ? text : "");
}

void NoticeBoard::visit(grey::NoticeVisitor* visitor) noexcept {
  if (program_replaced(program_)) {
    visitor->notice(grey::NoticeKind::problem, "restart",
                    "a different greyd build is installed; restart the nodes one at a time: "
                    "systemctl restart greyd");
  }
  const std::lock_guard lock(mutex_);
  for (const auto& [topic, notice] : notices_)
    visitor->notice(notice.kind, topic.c_str(), notice.text.c_str());
}

}  // namespace greyd
