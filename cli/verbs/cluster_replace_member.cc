#include <boost/json.hpp>

#include "context.h"
#include "verbs/job.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int cluster_replace_member(Context& context) {
  const std::string& old = context.values()[0];
  const std::string& address = context.values()[1];
  boost::json::object body = {{"address", address}, {"replaces", old}};
  const AdminChange change{"replace " + old + " with the node at " + address, "members/add", body,
                           Missing::path};
  // Without a member to replace, release 0.2.0 would ignore "plan" and add the node.
  if (old.empty() && context.is_dry_run()) throw Failure(kUsage, "the id of the member is empty");
  if (context.has("plan") || context.is_dry_run()) {
    body["plan"] = true;
    return show_plan(context,
                     {.method = "POST",
                      .target = "/v1/cluster/members?" + context.api().timeout_parameter(),
                      .headers = {{"Content-Type", "application/json"}},
                      .body = boost::json::serialize(body)},
                     change);
  }
  if (!approve(context, change)) return kDone;
  return follow_job(context,
                    {.method = "POST",
                     .target = "/v1/cluster/members?" + context.api().timeout_parameter(),
                     .headers = {{"Content-Type", "application/json"}},
                     .body = boost::json::serialize(body)},
                    "the node at " + address + " has replaced " + old);
}

}  // namespace

Command cluster_replace_member_command() {
  return {.words = {"cluster", "replace-member"},
          .arguments = "OLD HOST:PORT",
          .min_arguments = 2,
          .max_arguments = 2,
          .choices = {.listed = &kMemberIds},
          .summary = "Replace a member with a new node",
          .details =
              "HOST:PORT is the new node's Raft address. It needs an empty data directory and\n"
              "this cluster's addresses in bootstrap_peers. Replicas move directly to the new\n"
              "node. If the old member is running, it is removed once drained. If it is down,\n"
              "it is force-removed after 30 s, and the new node may reuse its id and address.\n"
              "The job continues if the command is interrupted; repeat it to see progress.",
          .flags = {plan_flag()},
          .examples = {{"greyctl cluster replace-member node-2 node-5.grey.internal:9080",
                        "replace node-2 with node-5"}},
          .run = cluster_replace_member};
}

}  // namespace greyctl
