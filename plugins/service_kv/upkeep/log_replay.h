// Brings the storage engine as far as what is left of the log still goes, and finds out what is
// missing.
#ifndef GREY_SERVICE_KV_LOG_REPLAY_H_
#define GREY_SERVICE_KV_LOG_REPLAY_H_

#include <algorithm>
#include <memory>
#include <set>
#include <vector>

#include "grey/accepted_loss.h"
#include "layout/topology.h"
#include "shard/state_machine.h"

namespace grey::kv {

// Shards that have lost something, and the time that tells how much. 0: not known.
struct LostWrites {
  std::vector<uint32_t> groups;
  uint64_t at_ms = 0;
};

// Blocking, on one thread that is no loop's. `storage` may be null: then nothing is known of it,
// and nothing may be written.
class LogReplay final : public RemainsReader, private MachineObserver {
 public:
  LogReplay(Host* host, Storage* storage, const Topology& topology, bool only_look);
  ~LogReplay();

  // Replays only the control group, and only if its log continues the engine's state. It has the
  // shard map, which the other groups need.
  void limit_to_control_group() { only_control_ = true; }

  // After the last entry: groups that the log does not know count as having lost their newest
  // writes.
  Status finish();

  const LostWrites& older() const { return older_; }    // all before that time, or most
  const LostWrites& newest() const { return newest_; }  // perhaps some, after that time
  uint64_t highest_index() const { return highest_index_; }
  // Like highest_index(), but without the log's estimates of what it has lost.
  uint64_t highest_seen_index() const { return highest_seen_index_; }
  // Those that the log knows, including any that the topology lacks.
  const std::set<uint32_t>& groups() const { return seen_; }
  // Gone groups whose logs are marked as having lost entries.
  const std::vector<uint32_t>& damaged_leftovers() const { return damaged_leftovers_; }
  uint64_t highest_term() const { return highest_term_; }

  // --- grey::RemainsReader
  Status group(const GroupRemains* remains) noexcept override;
  Status entries(const CommittedEntry* entries, uint32_t count) noexcept override;

 private:
  void machine_changed() noexcept override {}
  void machine_applied(uint64_t) noexcept override {}
  void machine_failed(Status) noexcept override {}  // apply() says it, too
  void machine_sessions(const SessionCounts&) noexcept override {}
  void machine_timed(ShardTime) noexcept override {}
  void machine_fenced(const FenceId&, FencedView) noexcept override {}

  Status open(uint32_t group, PartitionState* state);
  Status open_whole(const GroupRemains& remains, PartitionState* state);
  Status prepare_child(const GroupRemains& remains, const PartitionState& state);
  void note_newest_lost(uint32_t group, uint64_t after_ms);
  void end_group();

  Host* host_;
  Storage* storage_;
  const Topology& topology_;
  const bool only_look_;
  bool only_control_ = false;
  std::set<uint32_t> seen_;  // groups
  std::vector<uint32_t> damaged_leftovers_;
  std::unique_ptr<KvMachine> machine_;
  uint64_t applied_ = 0;  // by the machine
  LostWrites older_;
  LostWrites newest_;
  uint64_t highest_index_ = 0;
  uint64_t highest_seen_index_ = 0;
  uint64_t highest_term_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LOG_REPLAY_H_
