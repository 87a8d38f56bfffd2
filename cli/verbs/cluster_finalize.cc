#include "context.h"
#include "verbs/job.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int cluster_finalize(Context& context) {
  if (!approve(context, {"finalize the upgrade", "finalize"})) return kDone;
  return follow_job(context,
                    {.method = "POST",
                     .target = "/v1/cluster/finalize?" + context.api().timeout_parameter(),
                     .headers = {{"Content-Type", "application/json"}},
                     .body = "{}"},
                    "the upgrade is finalized; older versions are refused");
}

}  // namespace

Command cluster_finalize_command() {
  return {.words = {"cluster", "finalize"},
          .arguments = "",
          .summary = "Finalize an upgrade and enable the new version's formats",
          .details =
              "An upgraded cluster keeps writing the previous formats so that any node can be\n"
              "downgraded. After this command, older versions can neither open the data\n"
              "directories nor join the cluster. It is refused while it would hide keys; see\n"
              "greyctl cluster rename-reserved-keys.",
          .flags = {},
          .examples = {{"greyctl cluster finalize", "once you no longer need to downgrade"}},
          .run = cluster_finalize};
}

}  // namespace greyctl
