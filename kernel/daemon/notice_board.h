// What the node's parts want its operator to know.
#ifndef GREY_KERNEL_DAEMON_NOTICE_BOARD_H_
#define GREY_KERNEL_DAEMON_NOTICE_BOARD_H_

#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "grey/notices.h"
#include "host/borrowed.h"

namespace greyd {

class NoticeBoard final : public Borrowed<grey::Notices> {
 public:
  // `program` as for program_replaced(): of a process that is due for a restart the board says so.
  explicit NoticeBoard(const char* program = "/proc/self/exe") : program_(program) {}

  // Calls `observer` with the text of every set() of `topic`, on the thread that sets it. Register
  // observers before other threads use the board.
  using Observer = std::function<void(const std::string& text)>;
  void observe(const std::string& topic, const Observer& observer) { observers_[topic] = observer; }

  void set(const char* topic, grey::NoticeKind kind, const char* text) noexcept override;
  void visit(grey::NoticeVisitor* visitor) noexcept override;

 private:
  struct Notice {
    grey::NoticeKind kind = grey::NoticeKind::notice;
    std::string text;
  };
  const char* const program_;
  std::map<std::string, Observer> observers_;  // by topic
  std::mutex mutex_;
  std::map<std::string, Notice> notices_;  // by topic
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_NOTICE_BOARD_H_
