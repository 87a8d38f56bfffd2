#include <algorithm>
#include <boost/json.hpp>

#include "context.h"
#include "failure.h"
#include "json_view.h"
#include "table.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int cluster_replication(Context& context) {
  const std::string text = context.api().get("/v1/cluster/replication");
  if (context.json()) {
    context.print_verbatim(text);
    return kDone;
  }
  const boost::json::value document = parse_document(text);
  const boost::json::array& shards = array_field(document, "shards");
  // Until a shard has been split, the slots follow from the numbers.
  const bool has_split = std::ranges::any_of(
      shards, [](const boost::json::value& shard) { return !field(shard, "parent").empty(); });
  std::vector<std::string> titles = {"SHARD", "LEADER", "TERM", "COMMIT", "REPLICA",
                                     "ROLE",  "MATCH",  "LAG",  "STATE"};
  if (has_split) titles.insert(titles.end(), {"SLOTS", "PARENT"});
  Table table(titles);
  table.colour_states(8);
  for (const auto& shard : shards) {
    const auto add = [&](const boost::json::value& replica) {
      std::vector<std::string> row = {
          field(shard, "shard"),         field(shard, "leader"), field(shard, "term"),
          field(shard, "commit_index"),  field(replica, "node"), field(replica, "role"),
          field(replica, "match_index"), field(replica, "lag"),  field(replica, "state")};
      if (has_split) {
        row.push_back(field(shard, "first_slot") + "-" + field(shard, "last_slot"));
        row.push_back(field(shard, "parent"));
      }
      table.add_row(std::move(row));
    };
    const boost::json::value* replicas = member(shard, "replicas");
    if (replicas == nullptr || !replicas->is_array() || replicas->get_array().empty()) {
      add(nullptr);  // A shard of which nothing is known still has its row.
      continue;
    }
    for (const auto& replica : replicas->get_array()) add(replica);
  }
  table.print(context.out(), context.colour());
  return kDone;
}

}  // namespace

Command cluster_replication_command() {
  return {.words = {"cluster", "replication"},
          .arguments = "",
          .summary = "List each shard's replicas and their replication lag",
          .details =
              "One row for each replica. LAG is in log entries. After a split, shard numbers\n"
              "have gaps, and SLOTS and PARENT show each shard's hash slots and its origin.",
          .flags = {},
          .examples = {{"greyctl cluster replication", "list all replicas"},
                       {"set -o pipefail; greyctl cluster replication | awk '$8 > 1000'",
                        "lagging replicas"}},
          .run = cluster_replication};
}

}  // namespace greyctl
