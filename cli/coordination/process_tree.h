// The descendants of this process.
#ifndef GREY_CLI_COORDINATION_PROCESS_TREE_H_
#define GREY_CLI_COORDINATION_PROCESS_TREE_H_

#include <sys/types.h>

#include <optional>
#include <string_view>
#include <vector>

namespace greyctl {

// Children, grandchildren and so on, parents first. Empty if /proc is not mounted for this PID
// namespace.
std::vector<pid_t> descendants();

// The parent's PID in the text of /proc/PID/stat.
std::optional<pid_t> parent_in_stat(std::string_view stat);

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_PROCESS_TREE_H_
