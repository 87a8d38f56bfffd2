// The command that kv watch runs for each event.
#ifndef GREY_CLI_COORDINATION_EVENT_COMMAND_H_
#define GREY_CLI_COORDINATION_EVENT_COMMAND_H_

#include <string>
#include <vector>

#include "coordination/watch_line.h"

namespace greyctl {

// The GREY_EVENT_* variables for the event at `index`, each as "NAME=VALUE".
std::vector<std::string> event_variables(const WatchLine& line, size_t index);

// Runs `program` for the event at `index`, with the value on its standard input, and returns its
// exit status. Throws Failure if it cannot be started.
int run_event_command(const std::vector<std::string>& program, const WatchLine& line, size_t index);

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_EVENT_COMMAND_H_
