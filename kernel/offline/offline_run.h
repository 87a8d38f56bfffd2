// `greyd --offline VERB`: work on a data directory that no node uses. greyctl runs it, since only
// greyd knows plugins; README.md tells how to add a verb.
#ifndef GREY_KERNEL_OFFLINE_OFFLINE_RUN_H_
#define GREY_KERNEL_OFFLINE_OFFLINE_RUN_H_

#include <string>
#include <vector>

#include "config/config.h"
#include "encryption/node_encryption.h"
#include "offline/line_report.h"
#include "offline/offline_request.h"
#include "plugin/registry.h"

namespace greyd {

// What a verb gets; borrowed. Nothing of the data directory has been touched or locked so far, and
// the process is its owner's now.
struct OfflineJob {
  const OfflineRequest& request;
  const Config& config;
  const std::vector<PluginFile>& plugins;
  const std::string& version;
  LineReport& report;
  NodeEncryption& encryption;  // has no keys until the verb fetches them
};

// What a verb says of a directory that is_half_restored().
inline constexpr char kRestoreAgain[] = "incomplete restore: run greyctl snapshot restore again";

// Does what is asked and returns the exit status; results and the last word, an `end` line, go to
// standard output, the log to standard error. On the main thread, before there are others.
int run_offline(const OfflineRequest& request, const std::string& plugin_dir,
                const std::string& version);

}  // namespace greyd

#endif  // GREY_KERNEL_OFFLINE_OFFLINE_RUN_H_
