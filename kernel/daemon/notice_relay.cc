#include "daemon/notice_relay.h"

namespace greyd {

void NoticeRelay::forward_to(grey::Notices* board) {
  const std::lock_guard lock(mutex_);
  board_ = board;
  if (!board_) return;
  for (const auto& [topic, notice] : notices_)
    board_->set(topic.c_str(), notice.first, notice.second.c_str());
}

void NoticeRelay::set(const char* topic, grey::NoticeKind kind, const char* text) noexcept {
  const std::lock_guard lock(mutex_);
  if (!text || *text == '\0') {
    notices_.erase(topic);
  } else {
    notices_[topic] = {kind, text};
  }
  if (board_) board_->set(topic, kind, text);
}

void NoticeRelay::visit(grey::NoticeVisitor* visitor) noexcept {
  const std::lock_guard lock(mutex_);
  for (const auto& [topic, notice] : notices_)
    visitor->notice(notice.first, topic.c_str(), notice.second.c_str());
}

}  // namespace greyd
