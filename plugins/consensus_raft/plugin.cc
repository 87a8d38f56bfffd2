// The consensus plugin "raft": descriptor, entry point, life cycle.
#include "grey/glue/plugin.h"
#include "driver/encryption_face.h"
#include "driver/raft_consensus.h"
#include "grey/common/startup_check.h"
#include "grey/version.h"
#include "upkeep/log_remains.h"
#include "upkeep/log_upkeep.h"

GREY_PLUGIN_DESCRIPTOR({
    .flags = grey::kSupportsStartupCheck,
    .name = "raft",
    .version = GREY_RELEASE_VERSION,
    .license = "Apache-2.0",
    .summary = "Multi-group Raft consensus over shared write-ahead logs with group commit",
    .kind = "consensus",
    .provides = {"grey.consensus/1", "grey.maintenance/1", "grey.log_record/1",
                 "grey.log_remains/1", "grey.consensus_encryption/1"},
    .options =
        {
            {.name = "lanes",
             .type = "integer",
             .default_text = "0",
             .allowed = "0..64",
             .documentation = "Number of log lanes (WAL streams), fixed when the data directory is "
                              "created. 0: one per 16 event loops."},
            {.name = "segment_size",
             .type = "size",
             .default_text = "16MiB",
             .allowed = "1MiB..1GiB",
             .documentation = "Size of a log segment. Segments are preallocated and recycled; a "
                              "lane's first segments are smaller."},
            {.name = "commit_delay",
             .type = "duration",
             .default_text = "2ms",
             .allowed = "0..100ms",
             .documentation =
                 "Group commit delay: minimum time from the start of a log write of 16 or more "
                 "entries to the lane's next write. Smaller writes cause no delay. 0: off."},
            {.name = "log_budget",
             .type = "size",
             .allowed = "16MiB..1TiB",
             .documentation =
                 "Size budget for all log lanes. Half is retained for lagging followers. For a "
                 "snapshot transfer the log may grow to twice the budget or, if that is more, to "
                 "half of the spare disk space (up to 1,024 segments). Default: 128MiB per event "
                 "loop, from 512MiB to 4GiB."},
            {.name = "max_replay_log",
             .type = "size",
             .default_text = "8GiB",
             .allowed = "0..1TiB",
             .documentation =
                 "Size to which all log lanes may grow, even beyond log_budget, so that an absent "
                 "member can catch up without snapshots. Also limited to a third of the spare disk "
                 "space, to 512 segments, and to an index of 1/16 of runtime.memory. 0: off."},
            {.name = "min_free",
             .type = "size",
             .default_text = "64MiB",
             .allowed = "0..1TiB",
             .documentation = "Disk space to keep free beyond the storage engine's reserve. Below "
                              "it, shards led here refuse writes (507) but not deletes, and move "
                              "to a leader with space. Writes resume at a quarter more. Below "
                              "twice this value the node reclaims log and engine space. 0: off."},
            {.name = "entry_cache",
             .type = "size",
             .allowed = "64KiB..1GiB",
             .documentation = "Per-group cache of applied entries for followers. Up to twice this "
                              "size including unapplied entries. "
                              "Default: 1/7 of runtime.memory over all groups, up to 4MiB."},
            {.name = "max_inflight",
             .type = "size",
             .allowed = "64KiB..1GiB",
             .documentation = "Maximum unacknowledged bytes per group and follower. "
                              "Default: twice the default of entry_cache, at least 1MiB."},
            {.name = "max_append",
             .type = "size",
             .default_text = "1MiB",
             .allowed = "4KiB..16MiB",
             .documentation = "Maximum size of an append message; may be exceeded by one entry."},
            {.name = "max_uncommitted",
             .type = "size",
             .default_text = "64MiB",
             .allowed = "1MiB..4GiB",
             .documentation =
                 "Maximum uncommitted bytes per group; further proposals fail as busy."},
            {.name = "max_queued_proposals",
             .type = "integer",
             .default_text = "16384",
             .allowed = "1..1000000",
             .documentation =
                 "Maximum proposals per group and event-loop iteration; more fail as busy."},
            {.name = "snapshot_rate",
             .type = "size",
             .default_text = "56MiB",
             .allowed = "64KiB..64GiB",
             .documentation =
                 "Snapshot bandwidth limit per node and direction, in bytes per second. The "
                 "cluster setting of the same name overrides it."},
            {.name = "snapshot_transfers",
             .type = "integer",
             .default_text = "4",
             .allowed = "1..256",
             .documentation = "Maximum concurrent snapshot transfers per node and direction. "
                              "Others are queued. Shards and the control group are counted "
                              "separately."},
            {.name = "snapshot_window",
             .type = "size",
             .default_text = "4MiB",
             .allowed = "256KiB..256MiB",
             .documentation = "Receive window per snapshot: bytes in flight or not yet written. "
                              "Set to at least the link's bandwidth-delay product."},
            {.name = "quiesce_after",
             .type = "duration",
             .default_text = "3s",
             .allowed = "0s..1h",
             .documentation = "Idle time after which a group stops sending heartbeats, if all its "
                              "replicas are connected and caught up. 0s: never."},
            {.name = "slow_disk_threshold",
             .type = "duration",
             .default_text = "50ms",
             .allowed = "0s..1m",
             .documentation = "A node gives up leadership and forwards reads when its log syncs "
                              "take this long, and four times as long as its peers'. 0s: never."},
            {.name = "slow_disk_cooldown",
             .type = "duration",
             .default_text = "30s",
             .allowed = "1s..1h",
             .documentation = "How long a slow disk must be fast again before the node leads. "
                              "Doubles with each relapse, up to 16 times this value."},
            {.name = "lease_reads",
             .type = "boolean",
             .default_text = "false",
             .documentation = "Serve reads under a leader lease, without a quorum round trip. "
                              "Clock rates must differ by less than 10%, even during VM suspension "
                              "or migration. Slows failover."},
            {.name = "rebalance",
             .type = "boolean",
             .default_text = "true",
             .documentation = "Transfer leadership back to a group's preferred replica once it has "
                              "caught up, to keep leaders balanced across nodes."},
        },
});

namespace grey::raft {
namespace {

class RaftPlugin final : public PluginBase {
 public:
  explicit RaftPlugin(Host* host)
      : PluginBase(host),
        consensus_(this, host),
        upkeep_(this, host),
        remains_(this, host, &upkeep_),
        encryption_(this, host, &consensus_.lanes()) {
    expose(Consensus::kInterfaceId, &consensus_);
    expose(Maintenance::kInterfaceId, &upkeep_);
    expose(LogRecord::kInterfaceId, upkeep_.record());
    expose(LogRemains::kInterfaceId, &remains_);
    expose(ConsensusEncryption::kInterfaceId, &encryption_);
    expose(DataKeyUser::kInterfaceId, encryption_.key_user());
  }

  Status start(ErrorText* error) noexcept override { return consensus_.start(error); }
  void drain(Completion* done) noexcept override { consensus_.drain(done); }
  void stop(Completion* done) noexcept override { consensus_.stop(done); }

 private:
  RaftConsensus consensus_;
  LogUpkeep upkeep_;
  RemainingLog remains_;
  EncryptionFace encryption_;
};

}  // namespace
}  // namespace grey::raft

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::raft::RaftPlugin(host);
}
