#include <boost/json.hpp>

#include "context.h"
#include "doctor/fault_tolerance.h"
#include "failure.h"
#include "verbs/job.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

void advise_on_replication_factor(Context& context) {
  doctor::Documents documents;
  try {
    documents.members.body = parse_document(context.api().get("/v1/cluster/members"));
    documents.stats.body = parse_document(context.api().get("/v1/cluster/stats"));
  } catch (const Failure&) {
    return;  // The node was added, so the command must still succeed.
  }
  if (const auto advice = doctor::replication_factor_advice(documents)) {
    context.err() << "advice: " << advice->cause << "\n  " << advice->remedy << "\n    "
                  << advice->command << '\n';
  }
}

int cluster_add_member(Context& context) {
  const std::string& address = context.values()[0];
  const boost::json::value body = {{"address", address}};
  if (!approve(context, {"add the node at " + address, "members/add", body.as_object()}))
    return kDone;
  const int status =
      follow_job(context,
                 {.method = "POST",
                  .target = "/v1/cluster/members?" + context.api().timeout_parameter(),
                  .headers = {{"Content-Type", "application/json"}},
                  .body = boost::json::serialize(body)},
                 "the node at " + address + " is a member; shards are being moved to it");
  if (!context.json() && !context.has("no-wait")) advise_on_replication_factor(context);
  return status;
}

}  // namespace

Command cluster_add_member_command() {
  return {.words = {"cluster", "add-member"},
          .arguments = "HOST:PORT",
          .min_arguments = 1,
          .max_arguments = 1,
          .summary = "Add a node to the cluster, by its raft address",
          .details =
              "The new node needs an empty data directory, a unique node.id, and this cluster's\n"
              "addresses in bootstrap_peers. Start it before or after this command, which waits\n"
              "for it. If the command is interrupted, the node can still join for an hour;\n"
              "greyctl cluster jobs shows progress. The command is idempotent.",
          .flags = {},
          .examples = {{"greyctl cluster add-member node-4.grey.internal:9080", "add node-4"}},
          .run = cluster_add_member};
}

}  // namespace greyctl
