// A group's log as its own event loop sees it. The lane may be written by another loop.
#ifndef GREY_CONSENSUS_RAFT_SHARING_LOG_HANDLE_H_
#define GREY_CONSENSUS_RAFT_SHARING_LOG_HANDLE_H_

#include <functional>
#include <map>
#include <optional>

#include "sharing/lane_port.h"

namespace grey::raft {

// The open replica of a group. Called on the group's loop; LaneClient describes the events.
class LogUser {
 public:
  virtual void log_persisted(uint64_t sequence) = 0;
  virtual void log_failed(Status status) = 0;
  // The entries up to `index`, which the replica had released, are gone.
  virtual void log_compacted(LogIndex index) = 0;
  // The entries up to `index` pin a segment. The replica should release them, after an engine flush
  // if necessary.
  virtual void log_pinned(LogIndex index) = 0;

 protected:
  ~LogUser() = default;
};

// A group's responses to the questions of LaneClient. The defaults keep the whole log.
struct LogNeeds {
  LogIndex compactable;
  LogIndex replicated;
  LogIndex replay_after;
  friend bool operator==(const LogNeeds&, const LogNeeds&) = default;
};

// On the group's loop. It outlives the group's replicas and all calls on its port. Methods without
// a comment are the lane's, and take effect there in the order of the calls.
class LogHandle final : private LaneClient {
 public:
  // A group that the lane has recovered, before the lane is attached.
  LogHandle(LanePort* port, LaneGroup* recovered);
  // A group that is new to the lane.
  LogHandle(LanePort* port, uint32_t number, const GroupState& state);

  uint32_t number() const { return number_; }
  const Lane& lane() const { return *port_->lane; }
  const LanePort& port() const { return *port_; }
  // Its hard state is not kept current, and its boundary does not follow compaction.
  const GroupState& state() const { return state_; }
  LogIndex last() const { return last_; }
  // Set until the replica is opened.
  std::optional<RestoredState>& restored() { return restored_; }

  // Null: the replica has stopped. Events for an earlier user are discarded.
  void set_user(LogUser* user);

  // Whether the lane has space for entries of this size. It is kept until end_reservations(), which
  // must follow their append().
  bool reserve(uint64_t bytes, AppendFor purpose);
  void end_reservations();
  // May take the entries out of `write`.
  void append(LogWrite* write);
  // Writes the group's state. Without `hard_state`, the last appended one stays.
  void put_state(std::optional<LogPosition> damaged_until, std::optional<HardState> hard_state);
  void replace(const GroupState& state);
  void reset(const SnapshotMeta& snapshot, std::function<void()> done);
  void retire(const SnapshotMeta& last_known);
  void drop(std::function<void()> done);
  void read(LogIndex first, LogIndex last, uint64_t max_bytes, EntriesRead done);

  // Lets the lane compact up to `compactable` without asking. Returns whether that index has risen.
  bool release(const LogNeeds& needs, const LogView& log,
               const ConfigurationHistory& configurations);
  // See EntryRuns::start_of_newest(); possibly the previous call's result.
  LogIndex start_of_newest(uint64_t bytes);
  // The size of the entries after `from` up to `last`; possibly the previous call's result.
  uint64_t backlog_bytes(LogIndex from, LogIndex last);
  // Releases the callbacks of writes that will never be durable.
  void abandon_waiters() { waiters_.clear(); }

 private:
  struct Release {
    LogNeeds needs;
    LogView terms;
    ConfigurationHistory configurations;
  };

  void restart_at(const SnapshotMeta& boundary);
  // Returns a function for the lane's loop. `done` and its captures stay on this loop.
  std::function<void()> relay(std::function<void()> done);

  // On the lane's loop.
  template <typename Event>
  void notify(Event event);
  void log_persisted(uint64_t sequence) override;
  void log_failed(Status status) override;
  LogIndex compactable() override { return in_lane_.release.needs.compactable; }
  LogIndex replicated() override { return in_lane_.release.needs.replicated; }
  LogIndex replay_after() override { return in_lane_.release.needs.replay_after; }
  SnapshotMeta compact(LogIndex index) override;
  void make_durable(LogIndex index) override;

  LanePort* const port_;
  const uint32_t number_;
  GroupState state_;
  LogIndex last_;
  std::optional<RestoredState> restored_;
  LogUser* user_ = nullptr;
  uint64_t user_serial_ = 0;
  LogNeeds needs_;  // as last released
  LogIndex start_of_newest_;
  uint64_t reserved_bytes_ = 0;
  uint64_t backlog_bytes_ = 0;
  std::map<uint64_t, std::function<void()>> waiters_;
  uint64_t last_waiter_ = 0;

  // Only the lane's loop uses these.
  struct {
    LaneGroup* group = nullptr;
    uint64_t user_serial = 0;
    Release release;
  } in_lane_;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_SHARING_LOG_HANDLE_H_
