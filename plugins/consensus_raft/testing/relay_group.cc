#include "testing/relay_group.h"

#include <new>
#include <utility>

namespace grey::raft::testing {
namespace {

// Deletes itself when it is called, so a second call is a use after free.
template <typename Callback>
class Relay : public Callback {
 public:
  Relay(Callback* target, RelayState* state) : target_(target), state_(state) {
    ++state_->outstanding;
  }
  virtual ~Relay() { --state_->outstanding; }

 protected:
  // Returns null if the test has ended.
  Callback* finish() {
    Callback* target = state_->test_has_ended ? nullptr : target_;
    delete this;
    return target;
  }

 private:
  Callback* target_;
  RelayState* state_;
};

struct ProposalRelay final : Relay<grey::Proposal> {
  using Relay::Relay;
  void resolved(grey::ProposalOutcome outcome, Status why, uint64_t index) noexcept override {
    if (auto* target = finish()) target->resolved(outcome, why, index);
  }
};

struct ReadRelay final : Relay<ReadDone> {
  using Relay::Relay;
  void readable(Status status) noexcept override {
    if (auto* target = finish()) target->readable(status);
  }
};

struct CompletionRelay final : Relay<Completion> {
  using Relay::Relay;
  void complete(Status status) noexcept override {
    if (auto* target = finish()) target->complete(status);
  }
};

class RelayGroup final : public Implements<Group> {
 public:
  RelayGroup(Ref<Group> group, RelayState* state) : group_(std::move(group)), state_(state) {}

  Object* query(const char* id) noexcept override { return group_->query(id); }
  uint32_t loop_index() noexcept override { return group_->loop_index(); }
  void propose(const BufferRef* payload, grey::Proposal* proposal) noexcept override {
    group_->propose(payload, new (std::nothrow) ProposalRelay(proposal, state_));
  }
  void read_index(uint64_t timeout_ns, ReadDone* done) noexcept override {
    group_->read_index(timeout_ns, new (std::nothrow) ReadRelay(done, state_));
  }
  void status(GroupStatus* out) noexcept override { group_->status(out); }
  uint32_t replicas(ReplicaStatus* out, uint32_t capacity) noexcept override {
    return group_->replicas(out, capacity);
  }
  void transfer(uint32_t node_number, Completion* done) noexcept override {
    group_->transfer(node_number, new (std::nothrow) CompletionRelay(done, state_));
  }
  void keep_leadership(uint64_t for_ns) noexcept override { group_->keep_leadership(for_ns); }
  void reconfigure(const ReplicaPlacement* replicas, uint32_t count,
                   Completion* done) noexcept override {
    group_->reconfigure(replicas, count, new (std::nothrow) CompletionRelay(done, state_));
  }
  void stop(Completion* done) noexcept override {
    group_->stop(new (std::nothrow) CompletionRelay(done, state_));
  }
  void set_quorums(uint32_t write_quorum, uint32_t read_quorum) noexcept override {
    group_->set_quorums(write_quorum, read_quorum);
  }

 private:
  Ref<Group> group_;
  RelayState* state_;
};

}  // namespace

Ref<Group> make_relay_group(Ref<Group> group, RelayState* state) {
  return Ref<Group>::adopt(new RelayGroup(std::move(group), state));
}

}  // namespace grey::raft::testing
