// The configuration as diagnostics show it: comparable between nodes, and without secrets.
#ifndef GREY_KERNEL_DAEMON_SHOWN_SETTINGS_H_
#define GREY_KERNEL_DAEMON_SHOWN_SETTINGS_H_

#include <map>
#include <string>
#include <vector>

#include "config/config.h"
#include "config/plugin_options.h"

namespace greyd {

using ShownSettings = std::map<std::string, std::string>;  // by dotted key

// All keys but the plugins' options. They name the files that hold secrets, never their contents.
ShownSettings shown_settings(const Config& config);

// `given` may be null. Unless the descriptor marks an option as public, free text counts as a
// secret, as does an integer with a name such as "unlock_pin". Defaults are public.
ShownSettings shown_settings(const std::string& plugin, const std::vector<OptionSpec>& specs,
                             const PluginOptions* given);

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_SHOWN_SETTINGS_H_
