// Keeps URLs and remote paths from being taken for local files.
#ifndef GREY_CLI_LOCAL_PATH_H_
#define GREY_CLI_LOCAL_PATH_H_

#include <string>
#include <string_view>

#include "arguments.h"

namespace greyctl {

// Whether the text is like SCHEME://... or [USER@]HOST:PATH. A name with a time of day is not.
bool looks_remote(std::string_view path);

// Says that `path` is refused, and how to name a local file.
std::string remote_path_text(const std::string& path);

// Checks the flags and arguments that the command's help calls FILE or DIR. Throws Failure with
// the command's usage_exit_code.
void refuse_remote_paths(const Arguments& arguments);

}  // namespace greyctl

#endif  // GREY_CLI_LOCAL_PATH_H_
