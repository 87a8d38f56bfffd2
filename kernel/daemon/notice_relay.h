// Notices of a plugin that starts before the daemon and may outlive it.
#ifndef GREY_KERNEL_DAEMON_NOTICE_RELAY_H_
#define GREY_KERNEL_DAEMON_NOTICE_RELAY_H_

#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "grey/notices.h"
#include "host/borrowed.h"

namespace greyd {

// Any thread. visit() shows only the notices that were set here.
class NoticeRelay final : public Borrowed<grey::Notices> {
 public:
  // Passes the current and all later notices to `board`, which is borrowed until the next call.
  // Null stops the forwarding.
  void forward_to(grey::Notices* board);

  void set(const char* topic, grey::NoticeKind kind, const char* text) noexcept override;
  void visit(grey::NoticeVisitor* visitor) noexcept override;

 private:
  std::mutex mutex_;
  grey::Notices* board_ = nullptr;
  std::map<std::string, std::pair<grey::NoticeKind, std::string>> notices_;  // by topic
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_NOTICE_RELAY_H_
