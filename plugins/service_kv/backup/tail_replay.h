// Builds the view that a replica would have if its whole log were committed.
//
// A follower learns of a commit after the client does, so the end of its log can hold acknowledged
// writes. They are applied in memory; the replica itself does not change.
#ifndef GREY_SERVICE_KV_TAIL_REPLAY_H_
#define GREY_SERVICE_KV_TAIL_REPLAY_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "backup/overlay_storage.h"
#include "backup/stale_message.h"
#include "grey/group_log.h"
#include "layout/topology.h"
#include "shard/state_machine.h"

namespace grey::kv {

// On the group's loop. Deletes itself.
class TailReplay final : private LogEntriesDone, private ValueDone, private MachineObserver {
 public:
  // `busy` and `not_found` are transient: the engine is overloaded, or the log has changed.
  // The copy of a child that is still loading is unreadable, although the status is ok.
  using Done = std::function<void(Status, const StaleCopy&, FencedView)>;

  // Calls `done` once, possibly inside the call.
  static void start(Loop* loop, Storage* engine, Group* group, uint32_t number,
                    const Topology& topology, Done done);

 private:
  TailReplay(Loop* loop, Ref<StorageView> base, Group* group, uint32_t number, Done done);

  void advance(Status status);
  void read_lineage(ShardTime time);
  void finish(Status status, ShardTime time);
  void entries(Status status, const CommittedEntry* entries, uint32_t count) noexcept override;
  void got(Status status, ByteView clock) noexcept override;

  void machine_changed() noexcept override {}
  void machine_applied(uint64_t) noexcept override {}
  void machine_failed(Status) noexcept override {}  // apply() reports it too
  void machine_sessions(const SessionCounts&) noexcept override {}
  void machine_timed(ShardTime) noexcept override {}
  void machine_fenced(const FenceId&, FencedView) noexcept override {}

  Loop* loop_;
  Ref<GroupLog> log_;
  Ref<OverlayView> view_;
  Ref<OverlayStorage> storage_;
  Done done_;
  std::optional<KvMachine> machine_;
  StaleCopy copy_;
  StaleLineage lineage_;
  bool is_child_ = false;
  bool is_complete_ = true;
  uint64_t commit_index_ = 0;
  uint64_t last_index_ = 0;  // at the start, so that the replay ends while the log grows
  std::vector<CommittedEntry> batch_;
  std::vector<Buffer> payloads_;  // of batch_
  const std::string clock_key_ = clock_key();
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TAIL_REPLAY_H_
