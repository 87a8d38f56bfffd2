// Handling of the signals that end greyctl.
#ifndef GREY_CLI_TERMINATION_H_
#define GREY_CLI_TERMINATION_H_

#include <csignal>
#include <initializer_list>

namespace greyctl {

// Installs `handler` for SIGINT, SIGTERM and SIGHUP. Under nohup, SIGHUP stays ignored.
inline void on_termination(void (*handler)(int)) {
  for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, handler);
  if (std::signal(SIGHUP, SIG_IGN) != SIG_IGN) std::signal(SIGHUP, handler);
}

}  // namespace greyctl

#endif  // GREY_CLI_TERMINATION_H_
