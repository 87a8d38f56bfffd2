// Reads the variables of the option environment_file.
#ifndef GREY_KEY_COMMAND_ENVIRONMENT_FILE_H_
#define GREY_KEY_COMMAND_ENVIRONMENT_FILE_H_

#include <string>
#include <string_view>

#include "child_process.h"

namespace grey::key_command {

// Parses NAME=VALUE lines into `variables`, replacing earlier values. Returns what is wrong,
// without quoting `text`, or "".
[[nodiscard]] std::string parse_variables(std::string_view text, Variables* variables);

// The same for a regular file. The problem names the file. Blocking.
[[nodiscard]] Outcome read_environment_file(const std::string& path, Variables* variables);

}  // namespace grey::key_command

#endif  // GREY_KEY_COMMAND_ENVIRONMENT_FILE_H_
