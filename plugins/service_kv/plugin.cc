#include "grey/common/startup_check.h"
#include "grey/version.h"
#include "service.h"

GREY_PLUGIN_DESCRIPTOR(
    {.flags = grey::kSupportsStartupCheck,
     .name = "kv",
     .version = GREY_RELEASE_VERSION,
     .license = "Apache-2.0",
     .summary = "The key-value service: shards, commands, placement, bootstrap",
     .kind = "service",
     .provides = {"grey.service/1", "grey.kv/1", "grey.kv_txn/1", "grey.kv_backups/1",
                  "grey.restorer/1", "grey.maintenance/1", "grey.cluster_record/1",
                  "grey.loss_acceptance/1"},
     .needs = {"grey.consensus/1", "grey.storage/1"},
     .options = {
         {.name = "session_retention",
          .type = "duration",
          .default_text = "24h",
          .allowed = "1s..720h",
          .documentation =
              "How long a session's write results are kept for deduplication after its last write. "
              "The client id is kept at least twice as long. Use the same value on all nodes."},
         {.name = "slow_request",
          .type = "duration",
          .default_text = "500ms",
          .allowed = "0s..1h",
          .documentation = "Log requests that take at least this long, with where their time "
                           "went; 0s: log none."},
         {.name = "shared_commits",
          .type = "enum",
          .default_text = "same_home",
          .allowed = "same_home|any_home|none",
          .documentation =
              "Which conflicting cross-shard transactions commit together. same_home: those whose "
              "first written keys are in one shard. any_home: all, which is faster on hot keys, "
              "but the outage or loss of a shard then affects transactions that do not use it. "
              "Use the same value on all nodes."},
         {.name = "watch_history",
          .type = "size",
          .default_text = "256MiB",
          .allowed = "1KiB..1TiB",
          .documentation = "Disk space for the events from which watches resume, divided "
                           "among the shards by their slots. Use the same value on all nodes."},
         {.name = "watch_retention",
          .type = "duration",
          .default_text = "1h",
          .allowed = "2s..720h",
          .documentation = "How long events are kept within watch_history. Changes to keys are "
                           "recorded for twice as long after their last watch has ended. Use the "
                           "same value on all nodes."},
         {.name = "keyspace_retention",
          .type = "duration",
          .default_text = "1h",
          .allowed = "0s..8760h",
          .documentation = "How long versioned keyspaces (the etcd API) keep replaced versions, "
                           "unless a client compacts sooner; 0s: until a client compacts. Use the "
                           "same value on all nodes."},
         {.name = "keyspace_history",
          .type = "size",
          .allowed = "1KiB..1TiB",
          .documentation =
              "Maximum size of each versioned keyspace's history; above it, the oldest part is "
              "compacted early. Default: the least of four times the keyspace's quota, a tenth of "
              "the disk and a quarter of its free space, but at least 4MiB."},
         {.name = "hot_records",
          .type = "size",
          .allowed = "0..64GiB",
          .documentation = "Memory for recently used records, which saves storage engine calls; "
                           "0B: none. Default: 1/32 of runtime.memory, up to 512MiB."},
         {.name = "max_watches",
          .type = "integer",
          .default_text = "20000",
          .allowed = "0..1000000",
          .documentation = "Maximum open watches on this node. A prefix watch counts once per 64 "
                           "shards."},
         {.name = "max_leases",
          .type = "integer",
          .default_text = "1000000",
          .allowed = "0..1000000000",
          .documentation =
              "Maximum leases in the cluster, including those of keyspaces. Use the same value on "
              "all nodes."},
         {.name = "gossip_key_period",
          .type = "duration",
          .default_text = "720h",
          .allowed = "0s..8760h",
          .documentation = "Interval between automatic gossip key rotations when security.tls is "
                           "enabled; 0s: rotate only with greyctl cluster rotate-gossip-key. The "
                           "control group leader's value applies."},
         {.name = "transfer_hold",
          .type = "duration",
          .default_text = "10m",
          .allowed = "0s..24h",
          .documentation = "How long a manual leadership transfer (POST /v1/cluster/transfer) "
                           "holds before leadership may return to the preferred replica."},
         {.name = "bootstrap_wait",
          .type = "duration",
          .default_text = "3s",
          .allowed = "0s..1h",
          .documentation = "How long an empty node that would bootstrap a cluster alone first "
                           "listens for members of an existing one. If a member dials it, it "
                           "does not bootstrap. With several bootstrap peers, a third of this."},
         {.name = "wiped_after",
          .type = "duration",
          .default_text = "1m",
          .allowed = "0s..24h",
          .documentation = "How long a member that restarts with an empty data directory waits "
                           "before it automatically rejoins as a new member; 0s: require greyctl "
                           "cluster replace-member. Allow time for a disk that is mounted late."},
         {.name = "access_grace",
          .type = "duration",
          .default_text = "5m",
          .allowed = "1s..720h",
          .documentation = "With access control enabled, how long a node that cannot reach the "
                           "control group's quorum keeps serving by its last rules. Afterwards it "
                           "serves only stale reads, status and recovery."},
         {.name = "verify_period",
          .type = "duration",
          .default_text = "168h",
          .allowed = "0s..8760h",
          .documentation = "How often the replicas of each shard are compared with each other; 0s: "
                           "only by greyctl cluster verify. A scheduled run reports differences "
                           "and rebuilds only corrupt replicas."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::kv::KvPlugin(host);
}
