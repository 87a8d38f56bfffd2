#include "offline_work.h"
#include "verbs/findings.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int repair(Context& context) {
  std::vector<std::string> arguments;
  for (const char* wish : {"dry-run", "accept-loss"}) {
    if (context.has(wish)) arguments.emplace_back(wish);
  }
  return print_findings(context, "repair", std::move(arguments));
}

std::vector<Flag> flags() {
  std::vector<Flag> all = data_dir_flags();
  all.push_back({.name = "dry-run", .value = "", .help = "preview the repair without applying it"});
  all.push_back({.name = "accept-loss",
                 .value = "",
                 .help = "single-node cluster: continue without the lost data"});
  return all;
}

}  // namespace

Command repair_command() {
  return {.words = {"repair"},
          .arguments = "",
          .min_arguments = 0,
          .max_arguments = 0,
          .summary = "Repair a corrupt data directory so that the node can start",
          .details =
              "Deletes nothing: removed or modified data is saved in DATA_DIR/quarantine with a\n"
              "report. Replicas that cannot be repaired are rebuilt from other nodes after\n"
              "startup; until then they neither vote nor lead. Exits 0 if the node can be\n"
              "started, 1 if not, 64 on a usage error, 65 if the check could not run.\n\n"
              "A single-node cluster has no other copy: restore a backup, or use --accept-loss,\n"
              "which keeps the remaining data and reports what may be missing.",
          .flags = flags(),
          .examples = {{"greyctl repair --data-dir /var/lib/grey", "repair this node"},
                       {"greyctl repair --dry-run", "preview the repair"},
                       {"greyctl repair --accept-loss --dry-run", "see what may be missing"}},
          .usage_exit_code = kOfflineUsage,
          .run = repair};
}

}  // namespace greyctl
