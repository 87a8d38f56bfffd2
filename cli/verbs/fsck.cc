#include "offline_work.h"
#include "verbs/findings.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int fsck(Context& context) {
  return print_findings(context, "fsck", {});
}

}  // namespace

Command fsck_command() {
  return {.words = {"fsck"},
          .arguments = "",
          .min_arguments = 0,
          .max_arguments = 0,
          .summary = "Check a stopped node's data directory for corruption",
          .details =
              "Reads the whole directory (default: the local node's) and changes nothing. Exits\n"
              "0 if no repair is needed, 1 if repairable, 2 if not repairable, 64 on a usage\n"
              "error, 65 if the check could not run (for example, greyd is running).",
          .flags = data_dir_flags(),
          .examples = {{"greyctl fsck --data-dir /var/lib/grey", "check this node"},
                       {"greyctl fsck -o json", "print the findings as JSON"}},
          .usage_exit_code = kOfflineUsage,
          .run = fsck};
}

}  // namespace greyctl
