// Starts a probe, and waits for its result.
#ifndef GREY_KERNEL_CHECK_PROBE_PROCESS_H_
#define GREY_KERNEL_CHECK_PROBE_PROCESS_H_

#include <string>
#include <vector>

#include "check/probe_child.h"

namespace greyd {

struct ProbeResult {
  ProbeEvent outcome = ProbeEvent::incomplete;  // the final event
  std::string message = {};
  std::string plugin_path = {};  // of the last step
};

// For a process with a single thread. The arguments are those of run_probe().
ProbeResult fork_probe(const Config& config, const std::vector<PluginFile>& plugins,
                       const ProbeUser* user);

// For a running node, which cannot fork: executes greyd --probe. Any thread.
ProbeResult spawn_probe(const std::string& config_file);

}  // namespace greyd

#endif  // GREY_KERNEL_CHECK_PROBE_PROCESS_H_
