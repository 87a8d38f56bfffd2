// The part of fsck that runs at each start of a cluster member. Plugins start one after another,
// so a plugin's own refusal would come only after the earlier ones had written to their files.
#ifndef GREY_KERNEL_DAEMON_STARTUP_CHECK_H_
#define GREY_KERNEL_DAEMON_STARTUP_CHECK_H_

#include <string>
#include <vector>

#include "config/config.h"
#include "daemon/node_services.h"
#include "plugin/registry.h"

namespace greyd {

// Returns why the node must not start, or "": the service's records are lost, the engine is corrupt
// or another node's, or the engine or a log file is missing and nothing can rebuild it. Errors
// that prevent a check are left for the plugins to report. Changes nothing. Blocking; loop 0.
std::string check_data_before_start(const Config& config, const std::vector<PluginFile>& plugins,
                                    NodeServices services);

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_STARTUP_CHECK_H_
