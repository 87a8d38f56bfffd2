// What the node's parts want its operator to know.
#ifndef GREY_KERNEL_DAEMON_NOTICE_BOARD_H_
#define GREY_KERNEL_DAEMON_NOTICE_BOARD_H_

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

  void set(const char* topic, grey::NoticeKind kind, const char* text) noexcept override;
  void visit(grey::NoticeVisitor* visitor) noexcept override;

 private:
  struct Notice {
    grey::NoticeKind kind = grey::NoticeKind::notice;
    std::string text;
  };
  const char* const program_;
  std::mutex mutex_;
  std::map<std::string, Notice> notices_;  // by topic
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_NOTICE_BOARD_H_
