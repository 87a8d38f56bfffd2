// One line about long work that is written over, on a terminal only.
#ifndef GREY_CLI_PROGRESS_LINE_H_
#define GREY_CLI_PROGRESS_LINE_H_

#include <chrono>
#include <string_view>

#include "context.h"

namespace greyctl {

class ProgressLine {
 public:
  explicit ProgressLine(Context& context)
      : ProgressLine(context.out(), context.out_is_terminal() && !context.json()) {}
  ProgressLine(std::ostream& out, bool shown) : out_(out), shown_(shown) {}
  ~ProgressLine() { clear(); }

  // `part` from 0 to 1; below 0: not known. At most ten times a second, what comes between is
  // dropped.
  void show(std::string_view what, double part);
  // Before anything else is written.
  void clear();
  bool shows() const { return shown_; }

 private:
  std::ostream& out_;
  const bool shown_;
  bool dirty_ = false;
  std::chrono::steady_clock::time_point shown_at_{};
};

}  // namespace greyctl

#endif  // GREY_CLI_PROGRESS_LINE_H_
