// Shell completion. The scripts only call `greyctl __complete WORD...`, so all shells agree.
#ifndef GREY_CLI_COMPLETION_H_
#define GREY_CLI_COMPLETION_H_

#include <string>
#include <string_view>
#include <vector>
#include "context.h"

namespace greyctl {

// The script for bash, zsh or fish; empty for another shell.
std::string_view completion_script(std::string_view shell);

// What the last of `words` may become. Without candidates, the shell completes file names.
std::vector<std::string> complete(const std::vector<Command>& commands,
                                  std::vector<std::string> words, const Environment& environment);

}  // namespace greyctl

#endif  // GREY_CLI_COMPLETION_H_
