#include "context.h"
#include "encoding.h"
#include "failure.h"
#include "verbs/job.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int cluster_remove_member(Context& context) {
  const std::string& id = context.values()[0];
  if (id.empty()) throw Failure(kUsage, "the id of the member is empty");
  HttpRequest request;
  request.method = "DELETE";
  request.target = "/v1/cluster/members/" + percent_encode(id) + "?" +
                   context.api().timeout_parameter() + (context.has("force") ? "&force=true" : "");
  const AdminChange change{"remove the member " + id,
                           "members/remove",
                           {{"member", id}, {"force", context.has("force")}}};
  if (context.has("plan") || context.is_dry_run()) {
    request.target += "&plan=true";
    return show_plan(context, request, change);
  }
  if (!approve(context, change)) return kDone;
  return follow_job(context, request,
                    context.has("force")
                        ? id + " is force-removed; other members take over any replicas it had"
                        : id + " is removed; it may be stopped now",
                    Missing::thing);
}

}  // namespace

Command cluster_remove_member_command() {
  return {
      .words = {"cluster", "remove-member"},
      .arguments = "ID",
      .min_arguments = 1,
      .max_arguments = 1,
      .choices = {.listed = &kMemberIds},
      .summary = "Remove a node from the cluster",
      .details =
          "Moves the node's replicas to other members first, so no shard loses redundancy.\n"
          "The job continues if the command is interrupted; repeat it to see progress. With\n"
          "--force, the node must have been unreachable for 30 s and can never rejoin with\n"
          "its existing data.",
      .flags = {{.name = "force", .value = "", .help = "remove a node that is permanently down"},
                plan_flag()},
      .examples = {{"greyctl cluster remove-member node-4", "move its data away, then remove it"},
                   {"greyctl cluster remove-member node-4 --force", "remove a lost node"},
                   {"greyctl cluster remove-member node-4 --dry-run", "preview the removal"}},
      .run = cluster_remove_member};
}

}  // namespace greyctl
