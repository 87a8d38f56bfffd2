// One log lane: everything that the groups of the lane must keep, written as one stream.
//
// Opened blocking; after attach() everything happens on the loop given. Handing something to the
// lane and its being durable are two steps: LaneClient::log_persisted tells of the second.
#ifndef GREY_CONSENSUS_RAFT_LOG_LANE_H_
#define GREY_CONSENSUS_RAFT_LOG_LANE_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "log/batch_writer.h"
#include "log/entry_carrier.h"
#include "log/entry_reader.h"
#include "log/lane_context.h"
#include "log/lane_recovery.h"
#include "log/segment_reclaimer.h"
#include "log/tail_writer.h"

namespace grey::raft {

// What a replica without a log starts from. `lost`: how far it may have come, if corruption may
// have destroyed its log; `state` is then marked as damaged.
RestoredState start_replica(GroupState* state, std::optional<LogPosition> lost);

// What a lane's files hold.
struct StoredLane {
  std::optional<Manifest> manifest;  // nothing: the lane does not exist
  RecoveredLane found;
};

// The first half of opening a lane, which changes no file. Blocks.
Result<StoredLane> read_stored_lane(Host* host, const LaneOptions& options);

class Lane {
 public:
  // Reads the lane, or makes it. Blocks. A lane that is damaged opens all the same, with its groups
  // marked: damage() says what was found.
  static Result<std::unique_ptr<Lane>> open(Host* host, const LaneOptions& options);
  // The same with the result of read_stored_lane().
  static Result<std::unique_ptr<Lane>> open(Host* host, const LaneOptions& options,
                                            Result<StoredLane> stored);
  // Stands for one that could not be opened: it has failed and knows no groups.
  static std::unique_ptr<Lane> unusable(Host* host, const LaneOptions& options, Status why);
  Lane(const Lane&) = delete;
  Lane& operator=(const Lane&) = delete;

  const std::string& damage() const { return damage_; }
  // In order of their numbers. The groups found; later also those added.
  const std::map<uint32_t, std::unique_ptr<LaneGroup>>& groups() const { return context_.groups; }

  // On the loop that is given, once, before anything below.
  void attach(Loop* loop, LaneMetrics metrics);

  LaneGroup* find(uint32_t group);
  // A group that was never here, with this state; durable with the next write. In a lane whose
  // damage may have taken groups along it counts as one of those. `restored` is set.
  LaneGroup* add(uint32_t group, GroupState state);

  // log_persisted follows for a sequence that is not 0.
  void append(LaneGroup* group, const LogWrite& effects);
  // Writes the commit indexes that append() left out. A replica that restarts without a quorum can
  // replay its log, and serve stale reads, only up to the stored one.
  void save_commit_indexes();
  // Group::state was changed otherwise: writes all of it.
  void put_state(LaneGroup* group);
  // The group begins anew as another replica, with this state and an empty log: what the one before
  // it wrote is over. Not while that one is open. Durable with the next write. If that one's log is
  // damaged, the new one counts as one of whose log nothing is left. `restored` is set.
  void replace(LaneGroup* group, GroupState state);
  // The group's log is empty from here on and goes on after `snapshot`, with this term and vote.
  // `done` is called once that is durable; not at all after a failure.
  void reset(LaneGroup* group, const SnapshotMeta& snapshot, std::function<void()> done);
  // The replica was removed from its group and is not open any more: nothing of its log stays, only
  // who it was. `last_known`: as for reset().
  void retire(LaneGroup* group, const SnapshotMeta& last_known);
  // Nothing stays of the replica but its id, which no replica is opened with again. Not while it is
  // open. `done` as for reset().
  void drop(LaneGroup* group, std::function<void()> done);

  // Reads entries back, from `first` to `last` at most and about `max_bytes`. `done` gets at least
  // one entry or an error, later, on the loop. `not_found`: the log has let go of them. After any
  // other error the lane has failed: what it has acknowledged is not there.
  void read(LaneGroup* group, LogIndex first, LogIndex last, uint64_t max_bytes, EntriesRead done) {
    reader_.read(group, first, last, max_bytes, std::move(done));
  }

  // Looks again for segments that can go.
  void reclaim() { reclaimer_.run(); }
  // The same, once for all calls in this loop iteration.
  void reclaim_soon();
  // Call periodically. Below LogRetention::budget the lane returns disk space to the file system.
  // Also advances a rewrite.
  void retain(LogRetention retention, ReplayLimits replay = {});

  // The mean latency of the syncs since the last call, or the age of the one in flight if that is
  // greater and at least `long_ns`. 0: neither exists.
  uint64_t take_sync_ns(uint64_t long_ns) { return writer_.take_sync_ns(long_ns); }
  // Makes an idle lane sync, by storing a commit index again.
  void probe_disk();
  // Stops the lane and its replicas permanently.
  void fail(Status status);
  // Shows in the metrics whether writes have been waiting for longer than `limit_ns`.
  void show_condition(uint64_t limit_ns);

  // Writes what is left, as far as there is room for it, and calls `done`, in any case.
  void close(std::function<void()> done);

  // --- Any thread.

  // Since when, by the loop's clock, the oldest write that is not durable yet has been under way or
  // waited; 0 when there is none. A wait restarts whenever the disk makes progress.
  uint64_t waiting_since_ns() const { return writer_.waiting_since_ns(); }
  // Whether that is longer ago than `limit_ns`. A disk that refuses a write as full does not hang.
  bool hangs(uint64_t now_ns, uint64_t limit_ns) const;
  bool failed() const { return context_.failed; }
  // Why, once it has failed.
  const std::string& failure() const { return failure_; }
  // The next segment cannot be prepared, or a write was refused, since the disk is full.
  bool short_of_space() const { return writer_.short_of_space(); }
  // Whether entries of so many bytes may be appended. While it is short of space, the very end of
  // the segment is kept for terms, votes and what lets old segments go.
  bool has_room(uint64_t bytes, AppendFor purpose) const {
    return writer_.has_room(bytes, purpose);
  }
  // Like has_room(), but other callers cannot get the same space until unreserve().
  bool reserve(uint64_t bytes, AppendFor purpose);
  void unreserve(uint64_t bytes) { reserved_bytes_ -= bytes; }
  std::optional<LogPosition> lost() const { return context_.lost; }
  uint64_t used_bytes() const { return context_.used_bytes; }
  uint64_t budget_bytes() const { return context_.options.budget_bytes; }
  // See grey::EncryptedFiles; only with encryption. Adding the usage blocks.
  void start_rewrite() { rewriter_.start(); }
  Status add_encryption_usage(EncryptionUsage* usage) const { return rewriter_.add_usage(usage); }
  const SegmentFiles& segment_files() const { return context_.keeper.files(); }

 private:
  Lane(Host* host, const LaneOptions& options);
  // --- lane_open.cc
  Status create();
  Status take_over(Manifest manifest, RecoveredLane found);
  Status write_again(uint64_t offset, uint64_t end);
  Status restart_after_damage(LogEnd* end);

  void begin(LaneGroup* group, GroupState state, std::optional<LogPosition> lost);
  void after_batch();
  void continue_close();

  LaneContext context_;
  BatchWriter writer_;
  TailWriter tail_;
  EntryReader reader_;
  EntryCarrier carrier_;
  LaneRewriter rewriter_;
  SegmentReclaimer reclaimer_;
  std::string damage_;
  std::string failure_;
  std::function<void()> closed_;
  std::atomic<uint64_t> reserved_bytes_{0};
  bool reclaim_is_due_ = false;
  FunctionTask reclaim_task_{[this] {
    reclaim_is_due_ = false;
    if (!context_.closing) reclaim();
  }};
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_LANE_H_
