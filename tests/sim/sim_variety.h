// In what seeds differ besides their faults: settings with which rare branches are run at all. Each
// is drawn from the seed by itself, so that all of them meet.
#ifndef GREY_TESTS_SIM_SIM_VARIETY_H_
#define GREY_TESTS_SIM_SIM_VARIETY_H_

#include <cstdint>
#include <map>
#include <string>

#include "sim_options.h"

namespace grey::sim {

// How the register machine behaves as an engine.
struct RegisterManner {
  uint64_t piece_bytes = 300;     // of a snapshot, whatever was asked for
  uint64_t piece_ns = 2'000'000;  // it takes up to so long to read or write one
  uint32_t trouble_percent = 0;   // a view expires, a write is refused for the moment
};

RegisterManner register_manner(uint64_t seed);
// The event loops of a machine's process; `start` counts its processes from 1.
uint32_t loop_count(uint64_t seed, uint32_t machine, uint64_t start);
// The lanes of a machine's Raft log, which may be fewer or more than its loops.
uint32_t lane_count(uint64_t seed, uint32_t machine);
// The options of the plugins.
std::map<std::string, std::string> raft_options(const SimOptions& options, uint32_t machine);
std::map<std::string, std::string> service_options(const SimOptions& options, uint32_t machine);
// How much faster or slower than true time a machine's clock may run.
uint64_t most_drift_ppm(uint64_t seed);
// With TLS: whether one node has not learned it yet, so that the others speak both.
inline constexpr uint32_t kPlainNode = 2;
bool has_plain_node(uint64_t seed);
// By how much the disk of a node is slower while the cluster is formed. In a third of the seeds a
// sync takes up to half a second then, on average more than 100 ms.
uint64_t first_slowness(uint64_t seed, uint32_t number);

// Whether the kv target uses a durable engine and large values. Every group, the control group
// included, then truncates its log and sends snapshots.
bool truncates_logs(const SimOptions& options);

bool has_watch_clients(const SimOptions& options);
// Whether they set the pace, in a short run.
bool has_dense_watches(const SimOptions& options);
// What a seed of `--clients combined` may add to them.
enum class Feature { redis, transactions, tokens, quotas, backups, retries, keyspaces };
bool combines(const SimOptions& options, Feature feature);
// The nodes run an authenticator and a change feed.
bool runs_add_ons(const SimOptions& options);
// Whether a `combined` cluster is bootstrapped at the previous feature level, and then upgraded.
bool upgrades(const SimOptions& options);
// Whether a `combined` cluster is bootstrapped from a backup; see restore/restored_keys.h.
bool starts_restored(const SimOptions& options);
// Whether a `combined` run begins with members that stay down; see rebuild/rebuild_script.h.
bool rebuilds_members(const SimOptions& options);
enum class RebuildStory : uint8_t { two_in_turn, early_return, full_disks, lost_zone, lost_quorum };
RebuildStory rebuild_story(const SimOptions& options);
// The machine's node.zone, or "".
std::string zone_of(const SimOptions& options, uint32_t machine);
// Whether a few of a keyspace's values exceed the first allowance of a write that reads them.
bool has_large_keyspace_values(uint64_t seed);
// Whether a keyspace has keys that change so rarely that their watches outlast compactions.
bool has_quiet_keyspace_keys(uint64_t seed);
// An operator restores the keyspaces to earlier revisions.
bool restores_keyspaces(uint64_t seed);
// Keyspace clients also take locks and read lists in parts.
bool has_multistep_requests(const SimOptions& options);
// A client deletes more keys than one log entry may.
bool deletes_large_range(const SimOptions& options);
// max_leases is kSimMaxLeases, and a client reaches it.
bool limits_leases(const SimOptions& options);
inline constexpr uint64_t kSimMaxLeases = 64;
// The largest keyspace_history among the machines. 0: they have the default.
uint64_t largest_keyspace_history(const SimOptions& options);
bool splits_shards(const SimOptions& options);
// For how long a run with dense watches has only the faults that are aimed at splits. The others
// can keep it from completing more than one.
uint64_t split_head_start_ns(const SimOptions& options);
// Whether split_size is set to kSmallestSplitSize, which the bootstrap shards then seem to exceed.
bool splits_by_size(const SimOptions& options);
inline constexpr uint64_t kSmallestSplitSize = 64 << 10;
// Whether the bootstrap shards seem so large that their logs are kept for an absent member.
bool keeps_replay_log(const SimOptions& options);
inline constexpr uint64_t kSeemingShardBytes = 4 << 20;
// Whether the durable engine makes the copy of a split take many pages.
bool has_short_copy_pages(const SimOptions& options);
// Whether the engines stall a child for about as long as its sealed parent waits.
bool stalls_a_child(uint64_t seed);
// Whether watchers can fall behind the history within seconds.
bool has_small_history(uint64_t seed);
// Whether more areas are watched than a shard keeps apart below feature level 6.
bool has_many_areas(uint64_t seed);
uint64_t watch_retention_ms(uint64_t seed);
// Whether the durable engine makes a watch's listing take several pages.
bool has_short_pages(const SimOptions& options);
// Whether faults are aimed at transactions about once a second.
bool has_frequent_txn_faults(const SimOptions& options);

// Whether the cluster's size and the consensus plugin allow groups to change their replicas.
bool can_reconfigure(const SimOptions& options);
// Of the kv target, until an operator changes it.
uint32_t replication_factor(const SimOptions& options);
// At bootstrap: the majority, or in some seeds above 2000 all replicas.
uint32_t write_quorum(const SimOptions& options);

// Never `by_seed`.
Scenario scenario_of(const SimOptions& options);
TxnFocus focus_of(const SimOptions& options);
// Whether `--focus` replaces the random faults with a script. focus_of() is then `general`.
bool has_scripted_focus(const SimOptions& options);
// Machines that start outside the cluster, unless the scenario is `fixed`.
inline constexpr uint32_t kNewcomers = 2;

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SIM_VARIETY_H_
