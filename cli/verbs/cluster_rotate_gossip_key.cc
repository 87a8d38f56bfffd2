#include "context.h"
#include "verbs/job.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int cluster_rotate_gossip_key(Context& context) {
  if (!approve(context, {"rotate the gossip key", "rotate-gossip-key"})) return kDone;
  return follow_job(context,
                    {.method = "POST",
                     .target = "/v1/cluster/rotate-gossip-key?" + context.api().timeout_parameter(),
                     .headers = {{"Content-Type", "application/json"}},
                     .body = "{}"},
                    "the gossip key is rotated; the previous key expires in a day");
}

}  // namespace

Command cluster_rotate_gossip_key_command() {
  return {.words = {"cluster", "rotate-gossip-key"},
          .arguments = "",
          .summary = "Rotate the gossip encryption key",
          .details =
              "The cluster generates a key, distributes it to the members, then switches to it.\n"
              "This also happens automatically every 30 days. Members that are down receive the\n"
              "key when they return. Requires security.tls.",
          .flags = {},
          .examples = {{"greyctl cluster rotate-gossip-key", "after a node's disk was stolen"}},
          .run = cluster_rotate_gossip_key};
}

}  // namespace greyctl
