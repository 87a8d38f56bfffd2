#include <boost/json.hpp>
#include <charconv>
#include <random>

#include "context.h"
#include "encoding.h"
#include "failure.h"
#include "json_view.h"
#include "snapshot_view.h"
#include "table.h"
#include "verbs/job.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;

constexpr int64_t kLargestExactInteger = (int64_t{1} << 53) - 1;  // in any JSON parser

json::value shard_to_split(const std::string& text) {
  if (text == "all") return "all";
  uint32_t shard = 0;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, shard);
  if (error == std::errc() && rest == end) return shard;
  throw Failure(kUsage, "invalid shard '" + escape_for_display(text) +
                            "': give a number from greyctl cluster replication, or 'all'");
}

std::string planned_size(const json::value& shard, const char* name) {
  const json::value* bytes = member(shard, name);
  return bytes && bytes->is_int64() ? size_text(static_cast<uint64_t>(bytes->get_int64())) : "";
}

int show_split_plan(Context& context, const HttpRequest& request) {
  const std::string text = context.api().call(request, Missing::thing).body;
  if (context.json()) {
    context.print_verbatim(text);
    return kDone;
  }
  const json::value plan = parse_document(text);
  Table table({"SHARD", "SLOTS", "SIZE", "NODES", "DISK NEEDED PER NODE", "OBSTACLE"});
  for (const json::value& shard : array_field(plan, "shards")) {
    std::string nodes;
    for (const json::value& node : array_field(shard, "nodes")) {
      nodes += (nodes.empty() ? "" : ",") + display(node);
    }
    table.add_row({field(shard, "shard"), field(shard, "slots"),
                   planned_size(shard, "estimated_bytes"), nodes,
                   planned_size(shard, "disk_needed_bytes"), field(shard, "reason")});
  }
  if (!array_field(plan, "shards").empty()) table.print(context.out(), context.colour());
  if (field(plan, "allowed") == "true") {
    context.out() << "The cluster would grow from " << field(plan, "shards_before") << " to "
                  << field(plan, "shards_after") << " shards. Nothing was changed.\n";
  } else {
    context.out() << "The split would be refused: " << field(plan, "reason") << '\n';
  }
  return kDone;
}

int cluster_split(Context& context) {
  json::object body{{"shard", shard_to_split(context.values()[0])}};
  const bool is_dry_run = context.has("dry-run") || context.has("plan");
  if (is_dry_run) body["dry_run"] = true;
  // Lets the cluster recognize a request that is sent again after a lost response.
  std::random_device entropy;
  body["request_id"] = std::uniform_int_distribution<int64_t>(1, kLargestExactInteger)(entropy);
  const HttpRequest request{.method = "POST",
                            .target = "/v1/cluster/split?" + context.api().timeout_parameter(),
                            .headers = {{"Content-Type", "application/json"}},
                            .body = json::serialize(body)};
  if (is_dry_run) return show_split_plan(context, request);
  if (context.has("no-wait")) return start_job(context, request, Missing::thing);
  return follow_job(context, request, "", Missing::thing);
}

}  // namespace

Command cluster_split_command() {
  return {
      .words = {"cluster", "split"},
      .arguments = "SHARD|all",
      .min_arguments = 1,
      .max_arguments = 1,
      .summary = "Split a shard, or every shard, in two while the cluster serves",
      .details =
          "Copies the shard into two new shards on the same nodes, switches over and deletes\n"
          "the old one. Clients notice a short delay. Each node splits one shard at a time\n"
          "and needs disk space for a second copy of it. Shards cannot be merged again.\n"
          "\n"
          "The job continues if the command is interrupted. Repeat the command while the job\n"
          "runs to see its progress, or stop it with greyctl cluster jobs --cancel JOB.\n"
          "For automatic splits, see split_size in greyctl cluster set.",
      .flags = {{.name = "dry-run", .value = "", .help = "show the plan without splitting"},
                {.name = "plan", .value = "", .help = "same as --dry-run"},
                {.name = "no-wait", .value = "", .help = "start the job and return"}},
      .examples = {{"greyctl cluster split all --dry-run", "show the sizes and disk space needed"},
                   {"greyctl cluster split all", "double the number of shards"},
                   {"greyctl cluster split 7 --no-wait", "split shard 7 in the background"}},
      .run = cluster_split};
}

}  // namespace greyctl
