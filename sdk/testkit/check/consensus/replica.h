// One replica, from open_group() until it is stopped or its process ends.
#ifndef GREY_TESTKIT_CHECK_CONSENSUS_REPLICA_H_
#define GREY_TESTKIT_CHECK_CONSENSUS_REPLICA_H_

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "calls.h"
#include "model_machine.h"

namespace grey::testkit::consensus {

using Placements = std::vector<ReplicaPlacement>;

class Replica {
 public:
  // All pointers are borrowed.
  Replica(const Site& site, History* history, DurableState* durable,
          const MachineBehavior* behavior);

  // Calls open_group() and waits for it to return.
  Status open(const GroupOptions& options, std::string* error);

  const Site& site() const { return site_; }
  uint32_t node() const { return site_.node(); }
  bool running() const { return group_ && !stopping_ && site_.alive(); }
  bool leads() const { return running() && status_.role == GroupRole::leader; }
  uint64_t applied_index() const { return machine_.state().index; }
  uint64_t flushed_index() const { return machine_.flushed_index(); }
  bool apply_blocked() const { return machine_.blocked(); }
  // Both are polled, and may be a few milliseconds old.
  const GroupStatus& status() const { return status_; }
  const std::vector<ReplicaStatus>& members() const { return members_; }
  // Runs `action` on the loop and waits for it.
  void inspect(const std::function<void(Group*)>& action);
  // For failure messages.
  std::string summary() const;

  // These return at once. The calls are made on the loop, in the order of these requests.
  ProposeCall& propose(uint64_t size = 100);
  ReadCall& read(uint64_t timeout_ms = 5000);
  Call& transfer(uint32_t node);
  Call& reconfigure(const Placements& placements);
  void set_quorums(uint32_t write_quorum, uint32_t read_quorum);
  // Unlike the others, for a replica in any state.
  Call& drop(uint32_t group, uint64_t replica_id);

  // Calls Group::stop() and waits for it to complete.
  void stop();
  // Null if there is none.
  const Call* pending_call() const;

 private:
  // `index` was committed no later than `at_ns` on this node's clock.
  struct KnownCommit {
    uint64_t at_ns;
    uint64_t index;
  };

  template <typename Kind, typename... Args>
  Kind& add_call(Args&&... args) {
    auto call = std::make_unique<Kind>(site_, std::forward<Args>(args)...);
    Kind& added = *call;
    calls_.push_back(std::move(call));
    return added;
  }
  void on_group_changed();
  void poll();
  void observe();
  void check_current_at();

  const Site site_;
  History* const history_;
  ModelMachine machine_;
  // Not a Ref: a process that is killed never releases it.
  Group* group_ = nullptr;
  bool stopping_ = false;
  GroupStatus status_{};
  GroupStatus announced_{};  // at the last group_changed()
  uint32_t unannounced_polls_ = 0;
  std::deque<KnownCommit> unapplied_;  // oldest first
  std::string problem_;
  std::vector<ReplicaStatus> members_;
  std::vector<std::unique_ptr<Call>> calls_;
  mutable size_t first_pending_ = 0;
};

}  // namespace grey::testkit::consensus

#endif  // GREY_TESTKIT_CHECK_CONSENSUS_REPLICA_H_
