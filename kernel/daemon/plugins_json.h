#ifndef GREY_KERNEL_DAEMON_PLUGINS_JSON_H_
#define GREY_KERNEL_DAEMON_PLUGINS_JSON_H_

#include <string>
#include <vector>

#include "plugin/registry.h"

namespace greyd {

// The document of GET /v1/plugins, in the order of starting: {"plugins":[{"name","kind","version",
// "license","summary","file","sdk","owns_threads","owns_io","provides":[...],"needs":[...],
// "options":[{"name","type","default","allowed","documentation"}]}]}.
std::string plugins_json(const std::vector<PluginFile>& plugins);

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_PLUGINS_JSON_H_
