// Checks a plugin's list of NAME=HOST:PORT as a whole.
#ifndef GREY_KERNEL_CONFIG_NAMED_ADDRESSES_H_
#define GREY_KERNEL_CONFIG_NAMED_ADDRESSES_H_

#include <optional>
#include <span>

#include "config/plugin_options.h"

namespace greyd {

// The first item of `option` whose name or port is taken, by an earlier item or by the option that
// its name rule counts as an entry. Nothing for an option of another type. Each item must be valid.
std::optional<ConfigError> named_address_conflict(const PluginOption& option,
                                                  const OptionSpec& spec,
                                                  const PluginOptions& options,
                                                  std::span<const OptionSpec> specs);

}  // namespace greyd

#endif  // GREY_KERNEL_CONFIG_NAMED_ADDRESSES_H_
