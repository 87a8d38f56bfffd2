#ifndef GREY_KERNEL_DAEMON_RELOAD_DONE_H_
#define GREY_KERNEL_DAEMON_RELOAD_DONE_H_

#include <functional>
#include <string>

namespace greyd {

// Receives the result of a reload: one terminated line per problem, or an empty string. It is
// called at most once, on any thread, and not at all if the node stops first.
using ReloadDone = std::function<void(const std::string& problems)>;

struct ReloadResult {
  bool ok = false;
  std::string message;  // for the operator; may be empty or have several lines
};

// Like ReloadDone, for a reload that can have a message although it succeeded.
using ReloadReply = std::function<void(const ReloadResult& result)>;

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_RELOAD_DONE_H_
