// The probe: the first steps of a start, run in a child process because plugin code may crash.
#ifndef GREY_KERNEL_CHECK_PROBE_CHILD_H_
#define GREY_KERNEL_CHECK_PROBE_CHILD_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "config/config.h"
#include "plugin/registry.h"

namespace greyd {

// The child writes its events to this descriptor, each as a letter, a text and a zero byte.
inline constexpr int kProbeDescriptor = 3;

enum class ProbeEvent : char {
  loading = 'l',          // the text is the plugin's path
  fetching_keys = 'f',    // the text is the provider's path
  error = 'e',            // a start would fail at the current step
  key_unavailable = 'u',  // another attempt, or another environment, may succeed
  incomplete = 'i',       // the probe itself has failed
  done = 'd',
};

struct ProbeUser {
  std::string name;
  uid_t uid = 0;
  gid_t gid = 0;
  std::string home;
  bool loads_plugins = true;  // false: root loads them, and the user only fetches the keys
};

// Loads the plugins without creating them, and tries the master keys on the data directory. Writes
// no file. `user` is null to keep the current one. The process must have a single thread.
[[noreturn]] void run_probe(const Config& config, const std::vector<PluginFile>& plugins,
                            const ProbeUser* user);

}  // namespace greyd

#endif  // GREY_KERNEL_CHECK_PROBE_CHILD_H_
