#include "sim_variety.h"

#include <algorithm>
#include <iterator>

#include "grey/testkit/sim_random.h"

namespace grey::sim {
namespace {

// Whether the seed is one of the `percent` that have the trait.
bool has(uint64_t seed, uint64_t trait, uint32_t percent) {
  testkit::SimRandom random(seed * 64 + trait);
  return random.chance(percent);
}

bool leases(uint64_t seed) {
  return has(seed, 11, 25);
}

// Every loop has its own peer links, so seeds with many loops are slow.
uint32_t most_loops(uint64_t seed) {
  if (has(seed, 50, 35)) return has(seed, 51, 50) ? 1 : 2;
  if (has(seed, 52, 50)) return 4;
  return has(seed, 53, 85) ? 8 : 16;
}

bool has_equal_machines(uint64_t seed) {
  return has(seed, 54, 25);
}

}  // namespace

uint32_t loop_count(uint64_t seed, uint32_t machine, uint64_t start) {
  if (has_equal_machines(seed)) return most_loops(seed);
  testkit::SimRandom random(((seed * 64 + 55) * 64 + machine) * 1024 + start);
  return static_cast<uint32_t>(random.between(1, most_loops(seed)));
}

// Mostly few, so that the three or four groups of a run share them.
uint32_t lane_count(uint64_t seed, uint32_t machine) {
  testkit::SimRandom random((seed * 64 + 56) * 64 + (has_equal_machines(seed) ? 0 : machine));
  if (random.chance(55)) return 1;
  return random.chance(80) ? 2 : 3;
}

// Long transfers, which other faults meet half-way.
RegisterManner register_manner(uint64_t seed) {
  RegisterManner manner;
  if (!has(seed, 1, 40)) return manner;
  manner.piece_bytes = 12;
  manner.piece_ns = has(seed, 2, 50) ? 60'000'000 : 400'000'000;
  manner.trouble_percent = has(seed, 3, 50) ? 3 : 0;
  return manner;
}

std::map<std::string, std::string> raft_options(const SimOptions& options, uint32_t machine) {
  if (!options.varies_plugins) return {{"segment_size", "1MiB"}};  // simulated files use memory
  const uint64_t seed = options.seed;
  // Small segments and a small budget, so that recycling, cutting and snapshots happen at all.
  std::map<std::string, std::string> raft = {{"segment_size", "128KiB"}, {"log_budget", "640KiB"}};
  if (has(seed, 4, 40)) raft = {{"segment_size", "64KiB"}, {"log_budget", "192KiB"}};
  raft["lanes"] = std::to_string(lane_count(seed, machine));
  // An append carries few entries, so that logs differ in the middle of one term.
  if (has(seed, 5, 50)) raft["max_append"] = "256B";
  // Peers that are behind get their entries from the disk.
  if (has(seed, 6, 50)) raft["entry_cache"] = "1KiB";
  if (has(seed, 7, 25)) raft["max_uncommitted"] = "4KiB";
  if (has(seed, 8, 40)) raft["snapshot_transfers"] = "1";
  if (has(seed, 9, 40) && !deletes_large_range(options)) raft["snapshot_window"] = "64B";
  // Groups fall asleep between two requests, between bursts of them, or hardly ever.
  static constexpr const char* kQuiesceAfter[] = {"10ms", "200ms", "600ms", "3s"};
  raft["quiesce_after"] = kQuiesceAfter[seed / 4 % std::size(kQuiesceAfter)];
  if (leases(seed)) raft["lease_reads"] = "true";
  return raft;
}

// Leases allow for two clocks of which one runs a tenth faster than the other.
uint64_t most_drift_ppm(uint64_t seed) {
  return leases(seed) ? 45'000 : 150'000;
}

bool has_plain_node(uint64_t seed) {
  return has(seed, 13, 33);
}

uint64_t first_slowness(uint64_t seed, uint32_t number) {
  if (!has(seed, 12, 33)) return 1;
  testkit::SimRandom random(seed * 64 + 16 + number);
  return random.between(100, 900);
}

bool truncates_logs(const SimOptions& options) {
  return options.target == Target::kv && options.varies_plugins &&
         (options.focus == TxnFocus::pages || has(options.seed, 15, 70));
}

bool has_watch_clients(const SimOptions& options) {
  return options.target == Target::kv &&
         (has_dense_watches(options) ||
          (options.clients == Clients::mixed && has(options.seed, 35, 25)));
}

bool has_dense_watches(const SimOptions& options) {
  return options.clients == Clients::watch || options.clients == Clients::combined;
}

bool combines(const SimOptions& options, Feature feature) {
  if (options.focus == TxnFocus::losses) return feature == Feature::keyspaces;
  return options.clients == Clients::combined &&
         has(options.seed, 43 + static_cast<uint64_t>(feature), 70);
}

bool runs_add_ons(const SimOptions& options) {
  return options.clients == Clients::combined && options.seed > 6000 &&
         !has_scripted_focus(options) && !limits_leases(options);
}

bool upgrades(const SimOptions& options) {
  return options.clients == Clients::combined && !has_scripted_focus(options) &&
         options.focus != TxnFocus::rebuilds && has(options.seed, 63, 30);
}

// The checkers recognize a recovery by its high revisions, which a restored cluster has too.
bool starts_restored(const SimOptions& options) {
  return options.clients == Clients::combined && options.seed > 4000 && truncates_logs(options) &&
         options.storage.empty() && !options.consensus &&
         scenario_of(options) != Scenario::recovery && has(~options.seed, 3, 40);
}

bool rebuilds_members(const SimOptions& options) {
  if (options.target != Target::kv || options.clients != Clients::combined || options.nodes != 5 ||
      options.consensus || options.membership || scenario_of(options) != Scenario::fixed) {
    return false;
  }
  if (options.focus != TxnFocus::by_seed) return options.focus == TxnFocus::rebuilds;
  return has_multistep_requests(options) && !upgrades(options) && has(~options.seed, 1, 50);
}

RebuildStory rebuild_story(const SimOptions& options) {
  return static_cast<RebuildStory>(options.seed % 5);
}

std::string zone_of(const SimOptions& options, uint32_t machine) {
  if (!rebuilds_members(options) || rebuild_story(options) != RebuildStory::lost_zone) return "";
  return "zone-" + std::to_string((machine + 1) / 2);
}

bool restores_keyspaces(uint64_t seed) {
  return has(seed, 26, 30);
}

// The searches for most mutants use the lower seeds, which these clients would only slow down.
bool has_multistep_requests(const SimOptions& options) {
  return options.clients == Clients::combined && options.seed >= 1000;
}

bool deletes_large_range(const SimOptions& options) {
  return has_multistep_requests(options) && options.seed % 7 == 0 && !rebuilds_members(options);
}

bool limits_leases(const SimOptions& options) {
  return has_multistep_requests(options) && options.varies_plugins && options.seed % 3 == 0;
}

bool has_large_keyspace_values(uint64_t seed) {
  return has(seed, 28, 40);
}

bool has_quiet_keyspace_keys(uint64_t seed) {
  return seed > 7000 && seed % 3 != 0;
}

// A single revision can exceed the smaller limit of each pair.
uint64_t largest_keyspace_history(const SimOptions& options) {
  if (!options.varies_plugins) return 0;
  if (!has(options.seed, 29, 50) && !has_quiet_keyspace_keys(options.seed)) return 0;
  const bool is_smaller = has(options.seed, 27, 40);
  if (has_large_keyspace_values(options.seed)) return is_smaller ? 16 << 10 : 128 << 10;
  return is_smaller ? 2 << 10 : 8 << 10;
}

// The checks need private replicas, which assume the log of the built-in Raft.
bool splits_shards(const SimOptions& options) {
  if (options.target != Target::kv || options.consensus) return false;
  if (options.splitting != Splitting::by_seed) return options.splitting == Splitting::always;
  if (has_scripted_focus(options))
    return options.focus == TxnFocus::pages || options.focus == TxnFocus::revokes;
  return options.varies_plugins &&
         has(options.seed, 57, options.clients == Clients::combined ? 85 : 25);
}

uint64_t split_head_start_ns(const SimOptions& options) {
  if (has_scripted_focus(options)) return 0;
  return splits_shards(options) && has(options.seed, 60, 60) ? 3'000'000'000 : 0;
}

bool splits_by_size(const SimOptions& options) {
  return splits_shards(options) && has(options.seed, 59, 20);
}

bool keeps_replay_log(const SimOptions& options) {
  return options.seed >= 1000 && !splits_by_size(options) && has(~options.seed, 2, 40);
}

bool has_short_copy_pages(const SimOptions& options) {
  return options.focus == TxnFocus::pages || has(options.seed, 58, 50);
}

bool stalls_a_child(uint64_t seed) {
  return has(seed, 61, 10);
}

bool has_small_history(uint64_t seed) {
  return has(seed, 36, 30);
}

bool has_many_areas(uint64_t seed) {
  return has(seed, 37, 15);
}

uint64_t watch_retention_ms(uint64_t seed) {
  return has(seed, 38, 10) ? 4'000 : 3'600'000;
}

bool has_short_pages(const SimOptions& options) {
  return has_dense_watches(options) && has(options.seed, 42, 70) && !deletes_large_range(options);
}

bool has_frequent_txn_faults(const SimOptions& options) {
  return options.clients == Clients::txn ||
         (has_dense_watches(options) && has(options.seed, 39, 30));
}

bool can_reconfigure(const SimOptions& options) {
  return options.nodes > 1 && options.consensus_traits.reconfigures;
}

uint32_t replication_factor(const SimOptions& options) {
  return std::min(3u, options.nodes);
}

// The searches for mutants use the lower seeds. The other operators remove nodes permanently, which
// would require them to lower the write quorum first.
uint32_t write_quorum(const SimOptions& options) {
  const bool is_raised = options.target == Target::kv && options.varies_plugins &&
                         !options.consensus && options.seed > 2000 && options.seed % 5 == 0 &&
                         options.scenario != Scenario::rolling && !has_scripted_focus(options) &&
                         scenario_of(options) == Scenario::fixed && !rebuilds_members(options);
  return is_raised ? replication_factor(options) : replication_factor(options) / 2 + 1;
}

Scenario scenario_of(const SimOptions& options) {
  if (options.target != Target::kv || options.clients == Clients::txn) return Scenario::fixed;
  if (options.scenario == Scenario::rolling) return Scenario::fixed;
  if (options.scenario != Scenario::by_seed) return options.scenario;
  if (!can_reconfigure(options)) return Scenario::fixed;
  const Scenario recovery =
      options.consensus_traits.recovers ? Scenario::recovery : Scenario::careful;
  if (options.focus == TxnFocus::losses) return recovery;
  if (options.focus == TxnFocus::targets) return Scenario::careful;
  if (has_scripted_focus(options) || options.focus == TxnFocus::rebuilds) return Scenario::fixed;
  // Runs that change the membership cost several times as much.
  if (has_dense_watches(options)) {
    if (has(options.seed, 40, 70)) return Scenario::fixed;
    return has(options.seed, 41, 25) ? recovery : Scenario::careful;
  }
  if (!has(options.seed, 14, 80)) return Scenario::fixed;
  if (has(options.seed, 30, 40)) return Scenario::careless;
  return has(options.seed, 31, 45) ? recovery : Scenario::careful;
}

bool has_scripted_focus(const SimOptions& options) {
  return options.focus >= TxnFocus::stages;
}

TxnFocus focus_of(const SimOptions& options) {
  if (options.clients != Clients::txn || has_scripted_focus(options)) return TxnFocus::general;
  if (options.focus != TxnFocus::by_seed) return options.focus;
  if (has(options.seed, 32, 70)) return TxnFocus::general;
  if (has(options.seed, 33, 40)) return TxnFocus::leases;
  return has(options.seed, 34, 60) ? TxnFocus::puts : TxnFocus::outages;
}

// Short, so that sessions are forgotten while clients are at work, but not within the time for
// which a client tries one write.
std::map<std::string, std::string> service_options(const SimOptions& options, uint32_t machine) {
  if (!options.varies_plugins) return {};
  const uint64_t seed = options.seed;
  std::map<std::string, std::string> service = {
      {"session_retention", has(seed, 10, 50) ? "25s" : "180s"},
      {"keyspace_retention", has(seed, 62, has_quiet_keyspace_keys(seed) ? 80 : 30) ? "3s" : "1h"},
      {"watch_history", has_small_history(seed) ? "96KiB" : "256MiB"},
      {"watch_retention", std::to_string(watch_retention_ms(seed)) + "ms"}};
  // Replicas must stay equal although their nodes have different limits.
  if (const uint64_t bytes = largest_keyspace_history(options); bytes != 0) {
    service["keyspace_history"] = std::to_string(machine % 3 == 0 ? bytes / 2 : bytes) + "B";
  }
  // Replicas with and without it must stay equal. The small sizes are exceeded often.
  static constexpr const char* kHotRecords[] = {"0B", "4KiB", "48KiB", "4MiB", "4MiB"};
  service["hot_records"] = kHotRecords[(seed + machine) % std::size(kHotRecords)];
  // Batches of any home are larger and more frequent.
  if (has(seed, 25, 50)) service["shared_commits"] = "any_home";
  if (limits_leases(options)) service["max_leases"] = std::to_string(kSimMaxLeases);
  return service;
}

}  // namespace grey::sim
