// Checks that the shards are numerous and small enough (docs/sizing.md).
#include <algorithm>
#include <charconv>

#include "doctor/checks.h"
#include "doctor/node_reports.h"
#include "doctor/phrases.h"
#include "json_view.h"
#include "snapshot_view.h"

namespace greyctl::doctor {
namespace {

constexpr double kSplitFeatureLevel = 4;
constexpr size_t kShardsPerNode = 10;
constexpr double kLargeShardBytes = 8.0 * (1U << 30U);  // Twice the usual split_size.

size_t count_event_loops(const std::vector<NodeReport>& nodes) {
  size_t total = 0;
  for (const NodeReport& node : nodes) {
    const std::string text = config_value(node, "runtime.loops", "0");
    uint16_t loops = 0;
    std::from_chars(text.data(), text.data() + text.size(), loops);
    total += loops;
  }
  return total;
}

// Splitting all shards doubles their number, so the advice waits until that does not overshoot.
void add_too_few_shards(const Documents& documents, size_t shards, CheckResult* result) {
  const boost::json::array& nodes = list_at(documents.diagnostics.body, "nodes");
  const double factor = number_at(documents.stats.body, "replication_factor").value_or(1);
  const auto copies = static_cast<size_t>(std::max(factor, 1.0));
  const size_t loops = count_event_loops(nodes_reporting(documents, "config", result));
  const size_t for_nodes = kShardsPerNode * nodes.size();
  const size_t for_loops = (loops + copies - 1) / copies;
  if (2 * shards > for_nodes && shards >= for_loops) return;
  result->findings.push_back(
      {.id = "shards.too_few",
       .severity = Severity::advice,
       .cause = "The cluster has " + counted(shards, "shard") + " for " +
                counted(nodes.size(), "node") +
                (loops == 0 ? "" : " with " + counted(loops, "event loop")) + ". About " +
                std::to_string(std::max(for_nodes, for_loops)) +
                " would spread the load evenly and use every core.",
       .remedy = "Split the shards online. Each run doubles their number, which cannot be undone.",
       .command = "greyctl cluster split all"});
}

void add_large_shards(const boost::json::array& shards, double split_size, CheckResult* result) {
  const double limit = std::max(kLargeShardBytes, 2 * split_size);
  const auto bytes_of = [](const boost::json::value& shard) {
    return number_at(shard, "estimated_bytes").value_or(0);
  };
  const auto large = std::ranges::count_if(
      shards, [&](const boost::json::value& shard) { return bytes_of(shard) > limit; });
  if (large == 0) return;
  const boost::json::value& largest = *std::ranges::max_element(shards, {}, bytes_of);
  const bool is_off = split_size == 0;
  result->findings.push_back(
      {.id = "shards.too_large",
       .severity = Severity::advice,
       .cause = (is_off ? "Automatic splits are off, and shard "
                        : "Automatic splits have not kept up, and shard ") +
                field(largest, "shard") + " holds " +
                size_text(static_cast<uint64_t>(bytes_of(largest))) +
                (large == 1 ? ""
                            : " (" + std::to_string(large) + " shards exceed " +
                                  size_text(static_cast<uint64_t>(limit)) + ")") +
                ". Large shards are slow to move and to rebuild.",
       .remedy = is_off ? "Turn on automatic splits, or run greyctl cluster split SHARD."
                        : "They need a healthy cluster and disk space for a second copy. A dry run "
                          "shows what is missing.",
       .command = is_off ? "greyctl cluster set split_size=4GiB"
                         : "greyctl cluster split " + field(largest, "shard") + " --dry-run"});
}

}  // namespace

CheckResult check_shards(const Documents& documents) {
  CheckResult result{.id = "shards"};
  const boost::json::array& shards = list_at(documents.stats.body, "shards");
  for (const Document* needed : {&documents.stats, &documents.diagnostics}) {
    if (!needed->error.empty()) result.unknown = {needed->error};
  }
  if (result.unknown.empty() && shards.empty()) result.unknown = {kNoCluster};
  if (!result.unknown.empty()) return result;
  result.summary = counted(shards.size(), "shard");
  const boost::json::value& diagnostics = documents.diagnostics.body;
  if (number_at(diagnostics, "feature_level").value_or(0) < kSplitFeatureLevel) return result;
  add_too_few_shards(documents, shards.size(), &result);
  add_large_shards(shards, number_at(value_at(diagnostics, "settings"), "split_size").value_or(0),
                   &result);
  return result;
}

}  // namespace greyctl::doctor
