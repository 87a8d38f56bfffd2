// Validates a plugin file and its options by greyd's rules, without running any of its code.
#ifndef GREY_TESTS_SIM_PLUGIN_FILE_H_
#define GREY_TESTS_SIM_PLUGIN_FILE_H_

#include <string>

#include "sim_options.h"

namespace grey::sim {

// Returns why the file cannot be simulated as a plugin of this kind, or "".
std::string check_plugin_file(const GivenPlugin& plugin, const std::string& kind);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_PLUGIN_FILE_H_
