// The descendants of this process.
#ifndef GREY_CLI_COORDINATION_PROCESS_TREE_H_
#define GREY_CLI_COORDINATION_PROCESS_TREE_H_

#include <sys/types.h>

#include <optional>
#include <string_view>
#include <vector>

namespace greyctl {

// Children, grandchildren and so on, parents first, without the `excluded` processes and their
// descendants. Empty if /proc is not mounted for this PID namespace.
std::vector<pid_t> descendants(const std::vector<pid_t>& excluded = {});

// Sends SIGKILL to descendants(excluded) until none is left that this process may signal, and reaps
// its children. The caller must be a subreaper, or orphans escape.
void kill_descendants(const std::vector<pid_t>& excluded);

// The parent's PID in the text of /proc/PID/stat.
std::optional<pid_t> parent_in_stat(std::string_view stat);

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_PROCESS_TREE_H_
