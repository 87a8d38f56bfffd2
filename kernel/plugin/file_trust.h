#ifndef GREY_KERNEL_PLUGIN_FILE_TRUST_H_
#define GREY_KERNEL_PLUGIN_FILE_TRUST_H_

#include <sys/stat.h>

#include <optional>
#include <string>

namespace greyd {

// Whether code may be loaded from a file or a folder of this ownership and mode by a process of
// user `uid`: it belongs to root or that user, and nobody else may write to it. A folder of root's
// that others may write to passes if it is sticky, since then they cannot exchange what is not
// theirs. Empty, or what is wrong and the remedy, to be put behind the name.
// `group` may write to it as well.
std::string trust_problem(const struct stat& what, uid_t uid, std::optional<gid_t> group = {});

// The group that can replace this program, if it runs from a CMake build tree that contains
// `real_path`. Under umask 002 there is one, and refusing plugins that the same group can change
// would protect nothing. Empty for an installed program. Blocking.
std::optional<gid_t> build_tree_group(const std::string& real_path, uid_t uid);

}  // namespace greyd

#endif  // GREY_KERNEL_PLUGIN_FILE_TRUST_H_
