// Predicts whether a node with a valid configuration would start. Changes nothing.
#ifndef GREY_KERNEL_CHECK_START_CHECK_H_
#define GREY_KERNEL_CHECK_START_CHECK_H_

#include <string>
#include <vector>

#include "config/config.h"
#include "plugin/registry.h"

namespace greyd {

struct StartCheck {
  std::vector<ConfigError> errors = {};
  std::vector<std::string> warnings = {};
  bool is_key_unverified = false;
};

// For greyd --check. Root checks as the service's user, if that exists. An unavailable master key
// is only a warning, since a shell may lack the service's credentials. The process must have a
// single thread. Blocking.
StartCheck check_start(const Config& config, const std::vector<PluginFile>& plugins);

// For a reload of the node that was started with `running`. Any thread. Blocking.
StartCheck check_start_after_reload(const Config& running, const Config& config,
                                    const std::vector<PluginFile>& plugins);

}  // namespace greyd

#endif  // GREY_KERNEL_CHECK_START_CHECK_H_
