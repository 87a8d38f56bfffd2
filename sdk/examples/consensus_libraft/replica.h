// One replica of a group. The methods of Group (replica_calls.cc) only record a request, so no
// callback runs inside them. step() then drives the parts at the end of the loop iteration.
#ifndef GREY_LIBRAFT_REPLICA_H_
#define GREY_LIBRAFT_REPLICA_H_

#include <tuple>

#include "reads.h"
#include "snapshot_receiver.h"
#include "snapshot_sender.h"

namespace libraft {

inline constexpr char kFixedMembership[] =
    "the libraft plugin does not support membership changes; restore a backup into a new cluster";

class Replica final : public grey::Implements<grey::Group> {
 public:
  Replica(grey::Host* host, grey::Loop* loop, const grey::GroupOptions& options,
          grey::StateMachine* machine, StoredLog stored);

  // Fails, and stores nothing, if the log and the state machine disagree.
  Status start();
  void receive(uint32_t from, Message message);
  bool empty() const { return log_.state().members.empty(); }
  bool stopped() const { return stopping_ && stops_.empty(); }

  uint32_t loop_index() noexcept override { return context_.loop->index(); }
  void propose(const grey::BufferRef* payload, grey::Proposal* proposal) noexcept override;
  void read_index(uint64_t timeout_ns, grey::ReadDone* done) noexcept override;
  void status(grey::GroupStatus* out) noexcept override;
  uint32_t replicas(grey::ReplicaStatus* out, uint32_t capacity) noexcept override;
  void transfer(uint32_t node_number, grey::Completion* done) noexcept override;
  void keep_leadership(uint64_t /*for_ns*/) noexcept override {}  // it never rebalances
  void reconfigure(const grey::ReplicaPlacement* replicas, uint32_t count,
                   grey::Completion* done) noexcept override;
  void stop(grey::Completion* done) noexcept override;
  void set_quorums(uint32_t write_quorum, uint32_t read_quorum) noexcept override;

 private:
  bool running() const { return !stopping_ && problem_.empty(); }
  bool leads() const { return running() && server_.leads(); }
  grey::GroupStatus current_status() const;
  uint32_t best_successor() const;
  void complete_later(grey::Completion* done, Status status);

  void start_server();
  void join(uint32_t from, const Message& message);
  void wake();
  void step();
  void step_snapshots();
  void compact_if_due();
  void finish_transfer();
  void report_changes();
  void fail(const char* what, Status status);
  void wind_down();

  Context context_;
  Log log_;
  Outbox outbox_{&context_, &log_};
  Server server_{&context_, &log_, &outbox_};
  Applier applier_{&context_, &log_, &server_};
  Reads reads_{&context_, &log_, &server_, &outbox_};
  SnapshotSender sender_{&context_, &log_, &applier_, &outbox_};
  SnapshotReceiver receiver_{&context_, &log_, &applier_, &outbox_};

  grey::FunctionTask wake_task_{[this] { wake(); }};
  grey::Ref<grey::Timer> timer_;
  bool awake_ = false;
  uint64_t tick_ns_ = 0;
  uint64_t contact_ns_ = 0;  // when a leader or a quorum was last heard from
  std::tuple<grey::GroupRole, uint64_t, uint32_t, uint32_t, uint32_t, uint32_t, uint32_t> reported_;

  const uint64_t log_size_ = context_.host->config()->size_bytes("log_size", 4 << 20);
  uint64_t compact_at_bytes_ = log_size_;
  bool flushing_ = false;

  grey::Completion* transfer_done_ = nullptr;
  std::string problem_;  // not empty: the replica has failed
  bool stopping_ = false;
  std::vector<grey::Completion*> stops_;
};

}  // namespace libraft

#endif  // GREY_LIBRAFT_REPLICA_H_
