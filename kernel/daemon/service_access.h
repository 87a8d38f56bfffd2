// Tests whether the service's user can use the files that a configuration names.
#ifndef GREY_KERNEL_DAEMON_SERVICE_ACCESS_H_
#define GREY_KERNEL_DAEMON_SERVICE_ACCESS_H_

#include <string>
#include <vector>

#include "config/config.h"
#include "plugin/registry.h"

namespace greyd {

// Returns one warning per problem, and none unless the caller is root and the user grey exists.
// The whole process takes that user's identity during the call, so that groups, ACLs and
// read-only mounts count. Do not call it in a running node.
std::vector<std::string> service_access_warnings(const Config& config,
                                                 const std::vector<PluginFile>& plugins);

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_SERVICE_ACCESS_H_
