#include <algorithm>
#include <boost/json.hpp>
#include <charconv>
#include <random>
#include <set>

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

// The cluster starts one job for all requests with the same `request_id`.
HttpRequest split_request(Context& context, const json::value& shard, int64_t request_id) {
  return {.method = "POST",
          .target = "/v1/cluster/split?" + context.api().timeout_parameter(),
          .headers = {{"Content-Type", "application/json"}},
          .body = json::serialize(json::object{{"shard", shard}, {"request_id", request_id}})};
}

json::value fetch_split_plan(Context& context, const json::value& shard) {
  HttpRequest request = split_request(context, shard, 0);
  request.body = json::serialize(json::object{{"shard", shard}, {"dry_run", true}});
  json::value plan;
  context.api().retry(
      [&] { plan = parse_document(context.api().call(request, Missing::thing).body); });
  return plan;
}

int show_split_plan(Context& context, const json::value& plan) {
  if (context.json()) {
    print_plan_json(context, json::serialize(plan));
    return plan_verdict(context, plan);
  }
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
    if (context.is_dry_run()) return kFailed;
  }
  return kDone;
}

void require_allowed_split(const json::value& plan) {
  if (!is_true(plan, "allowed")) throw Failure(kFailed, field(plan, "reason"));
}

struct SplitJobs {
  uint64_t newest = 0;
  std::string running;           // The id of one, or empty.
  uint64_t shards_left = 0;      // That the running jobs have yet to split.
  std::set<std::string> failed;  // The shards whose own jobs have failed.

  bool operator==(const SplitJobs&) const = default;
};

SplitJobs read_split_jobs(Api& api) {
  json::value document;
  api.retry([&] { document = parse_document(api.get("/v1/cluster/jobs")); });
  SplitJobs jobs;
  for (const json::value& job : array_field(document, "jobs")) {
    if (field(job, "kind") != "split") continue;
    jobs.newest = std::max(jobs.newest, count_field(job, "job"));
    constexpr std::string_view kShard = "shard ";
    const std::string subject = field(job, "subject");
    if (field(job, "phase") == "failed" && subject.starts_with(kShard)) {
      jobs.failed.insert(subject.substr(0, subject.find(' ', kShard.size())).substr(kShard.size()));
    }
    if (is_true(job, "done")) continue;
    jobs.running = field(job, "job");
    if (const json::value* split = member(job, "split")) {
      jobs.shards_left += count_field(*split, "shards_total") - count_field(*split, "shards_done");
    }
  }
  return jobs;
}

// All shards if that does not exceed the target, or else the one with the most hash slots.
// A plan does not show that one hash tag fills a shard, so this run's `failed` choices are
// excluded, and those of earlier runs come last.
json::value next_split(const json::value& plan, uint64_t target,
                       const std::set<std::string>& failed = {},
                       const std::set<std::string>& failed_earlier = {}) {
  const auto rank = [&](const json::value& shard) {
    return std::pair(!failed_earlier.contains(field(shard, "shard")), count_field(shard, "slots"));
  };
  const json::value* widest = nullptr;
  bool has_obstacle = failed.contains("all");
  for (const json::value& shard : array_field(plan, "shards")) {
    if (!field(shard, "reason").empty() || failed.contains(field(shard, "shard"))) {
      has_obstacle = true;
    } else if (!widest || rank(shard) > rank(*widest)) {
      widest = &shard;
    }
  }
  if (!widest) {
    throw Failure(kFailed,
                  "no shard can be split: " +
                      (failed.empty() ? field(plan, "reason") : "the last attempts failed"));
  }
  if (!has_obstacle && count_field(plan, "shards_after") <= target) return "all";
  return count_field(*widest, "shard");
}

bool approve_target(Context& context, const json::value& plan, uint64_t target) {
  const uint64_t count = count_field(plan, "shards_before");
  if (count >= target && !context.is_dry_run()) return true;
  if (count < target) require_allowed_split(plan);
  if (context.has("no-wait") && target > count + 1 &&
      (target != 2 * count || next_split(plan, target) != "all")) {
    throw Failure(
        kFailed,
        "with --no-wait, --to can only add one shard or double the count; nothing was changed");
  }
  return approve(context,
                 "split " + std::to_string(count) + " shards into " + std::to_string(target),
                 [&] { return count < target; });
}

int split_to_target(Context& context) {
  constexpr uint64_t kHashSlots = 16384;
  const uint64_t target = context.number("to", 0, 1, kHashSlots);
  const auto deadline = wait_deadline(context);
  SplitJobs jobs = read_split_jobs(context.api());
  json::value plan = fetch_split_plan(context, "all");
  if (!approve_target(context, plan, target)) return kDone;
  const uint64_t before = count_field(plan, "shards_before");
  uint64_t count = before;
  std::set<std::string> failed;
  while (count < target) {
    // The plan is valid only if no split has begun or ended around it.
    if (jobs == read_split_jobs(context.api())) {
      // Concurrent runs that see the same state share one job, instead of each doubling the shards.
      const auto request_id = static_cast<int64_t>(jobs.newest * kHashSlots + count);
      const bool starts = jobs.running.empty();
      if (!starts && context.has("no-wait") && count + jobs.shards_left < target) {
        throw Failure(
            kFailed, "job " + jobs.running + " is splitting; repeat the command when it has ended");
      }
      const json::value shard =
          starts ? next_split(plan, target, failed, jobs.failed) : json::value();
      const HttpRequest request =
          starts ? split_request(context, shard, request_id) : job_request(context, jobs.running);
      if (!starts) context.set_changed(count != before);
      const std::string text = await_job(context, request, Missing::thing, deadline);
      const json::value job = parse_document(text);
      if (context.has("no-wait") || field(job, "phase") == "cancelled")
        return report_job(context, text, "");
      if (starts && field(job, "phase") != "done") {
        context.err() << "greyctl: warning: " << field(job, "note") << '\n';
        failed.insert(display(shard));
      }
    }
    jobs = read_split_jobs(context.api());
    plan = fetch_split_plan(context, "all");
    count = count_field(plan, "shards_before");
  }
  context.set_changed(count != before);
  if (context.json()) {
    context.out() << json::object{{"shards_before", before}, {"shards_after", count}} << '\n';
  } else {
    context.out() << "the cluster has " << count << " shards" << unchanged_suffix(context) << '\n';
  }
  return kDone;
}

int cluster_split(Context& context) {
  if (context.has("to") != context.values().empty()) {
    throw Failure(kUsage, "specify one of a shard number, 'all' and --to N");
  }
  if (context.has("to") && context.has("plan")) throw Failure(kUsage, "use --dry-run with --to");
  if (context.has("to")) return split_to_target(context);
  const json::value shard = shard_to_split(context.values()[0]);
  if (context.is_dry_run() || context.has("plan"))
    return show_split_plan(context, fetch_split_plan(context, shard));
  const auto check = [&] {
    const bool may_be_running = !read_split_jobs(context.api()).running.empty();
    if (!may_be_running) require_allowed_split(fetch_split_plan(context, shard));
    return true;
  };
  if (!approve(context,
               shard == "all" ? "split every shard in two" : "split shard " + display(shard),
               check))
    return kDone;
  std::random_device entropy;
  const int64_t request_id =
      std::uniform_int_distribution<int64_t>(1, kLargestExactInteger)(entropy);
  return follow_job(context, split_request(context, shard, request_id), "", Missing::thing);
}

}  // namespace

Command cluster_split_command() {
  return {
      .words = {"cluster", "split"},
      .arguments = "[SHARD|all]",
      .max_arguments = 1,
      .choices = {.words = {"all"}, .listed = &kShardNumbers},
      .summary = "Split a shard, or every shard, in two while the cluster serves",
      .details =
          "Copies the shard into two new shards on the same nodes, switches over and deletes\n"
          "the old one. Clients notice a short delay. Each node splits one shard at a time\n"
          "and needs disk space for a second copy of it. Shards cannot be merged again.\n"
          "\n"
          "The job continues if the command is interrupted. Follow or stop it with\n"
          "greyctl cluster jobs --follow JOB or --cancel JOB. --to may run several jobs in\n"
          "turn; repeat it after an interruption.\n"
          "For automatic splits, see split_size in greyctl cluster set.",
      .flags = {{.name = "dry-run", .value = "", .help = "show the plan without splitting"},
                plan_flag(),
                {"to", "N", "split until there are at least N shards; safe to repeat"}},
      .examples = {{"greyctl cluster split all --dry-run", "show the sizes and disk space needed"},
                   {"greyctl cluster split all", "double the number of shards"},
                   {"greyctl cluster split --to 64", "grow to 64 shards"},
                   {"greyctl cluster split 7 --no-wait", "split shard 7 in the background"}},
      .run = cluster_split};
}

}  // namespace greyctl
