#include "driver/driver_options.h"

#include <algorithm>

#include "grey/glue/memory_share.h"
#include "sharing/loop_map.h"

namespace grey::raft {
namespace {

constexpr uint64_t kLogBytesPerLoop = 128 << 20;
constexpr uint64_t kMaxDefaultLogBytes = uint64_t{4} << 30;
constexpr MemoryShare kReplayIndexShare{16, 16 << 20, uint64_t{1} << 30};

}  // namespace

DriverOptions DriverOptions::from(Host* host) {
  ConfigView* config = host->config();
  DriverOptions options;
  options.election_timeout_ns =
      config->duration_ns("consensus.election_timeout", options.election_timeout_ns);
  options.heartbeat_interval_ns =
      config->duration_ns("consensus.heartbeat_interval", options.heartbeat_interval_ns);
  options.quiesce_after_ns = config->duration_ns("quiesce_after", options.quiesce_after_ns);
  const uint32_t loops = host->loop_count();
  const int64_t lanes = config->integer("lanes", 0);
  options.lanes = lanes > 0 ? static_cast<uint32_t>(lanes) : LoopMap::default_lanes(loops);
  options.segment_size = config->size_bytes("segment_size", options.segment_size);
  options.commit_delay_ns = config->duration_ns("commit_delay", options.commit_delay_ns);
  options.log_budget = config->size_bytes(
      "log_budget", std::clamp(loops * kLogBytesPerLoop, options.log_budget, kMaxDefaultLogBytes));
  options.max_replay_log = config->size_bytes("max_replay_log", options.max_replay_log);
  options.max_replay_index = memory_share(config, kReplayIndexShare);
  options.min_free = config->size_bytes("min_free", options.min_free);
  options.bootstrap_groups = static_cast<uint64_t>(config->integer("storage.shards", 32)) + 1;
  options.share_memory(config, 0);
  options.max_append_bytes = config->size_bytes("max_append", options.max_append_bytes);
  options.max_uncommitted_bytes =
      config->size_bytes("max_uncommitted", options.max_uncommitted_bytes);
  options.max_queued_proposals =
      static_cast<uint32_t>(config->integer("max_queued_proposals", options.max_queued_proposals));
  options.snapshot_rate =
      std::max<uint64_t>(1, config->size_bytes("snapshot_rate", options.snapshot_rate));
  options.snapshot_transfers = static_cast<uint32_t>(
      std::max<int64_t>(1, config->integer("snapshot_transfers", options.snapshot_transfers)));
  options.snapshot_window = config->size_bytes("snapshot_window", options.snapshot_window);
  options.slow_disk_threshold_ns =
      config->duration_ns("slow_disk_threshold", options.slow_disk_threshold_ns);
  options.slow_disk_cooldown_ns =
      config->duration_ns("slow_disk_cooldown", options.slow_disk_cooldown_ns);
  options.lease_reads = config->boolean("lease_reads", options.lease_reads);
  options.rebalance = config->boolean("rebalance", options.rebalance);
  return options;
}

void DriverOptions::share_memory(ConfigView* config, uint64_t replicas) {
  const uint64_t groups = std::max(bootstrap_groups, replicas);
  const uint64_t share = memory_share(config, {7 * groups, 64 << 10, DriverOptions().entry_cache});
  max_inflight_bytes = config->size_bytes("max_inflight", std::max<uint64_t>(2 * share, 1 << 20));
  entry_cache = config->size_bytes("entry_cache", share);
}

LaneSetOptions DriverOptions::log() const {
  LaneSetOptions log;
  log.lanes = lanes;
  log.budget_bytes = log_budget;
  log.each.segment_size = segment_size;
  log.each.commit_delay_ns = commit_delay_ns;
  log.each.kept_bytes = entry_cache;
  log.each.kept_groups = (bootstrap_groups + lanes - 1) / lanes;
  return log;
}

}  // namespace grey::raft
