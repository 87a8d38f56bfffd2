// Finds files that give away the master key, or the means to fetch it.
#ifndef GREY_KEY_COMMAND_EXPOSURE_H_
#define GREY_KEY_COMMAND_EXPOSURE_H_

#include <string>
#include <vector>

#include "environment.h"

namespace grey::key_command {

// `variables` are those of `command`, and `environment_file` may be empty. Returns each problem
// with its remedy, or "". Blocking.
std::string find_exposure(const std::vector<std::string>& command, const Variables& variables,
                          const std::string& environment_file, const EnvironmentSources& sources);

}  // namespace grey::key_command

#endif  // GREY_KEY_COMMAND_EXPOSURE_H_
