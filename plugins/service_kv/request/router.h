// One loop's part of the service: it takes requests of clients on this loop, owns the groups that
// live here, and speaks with the same part of other loops and other nodes.
#ifndef GREY_SERVICE_KV_ROUTER_H_
#define GREY_SERVICE_KV_ROUTER_H_

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/kv.h"
#include "grey/peers.h"
#include "layout/topology.h"
#include "request/forward_message.h"
#include "request/group_route.h"
#include "request/key_gate.h"
#include "request/large_write_queue.h"
#include "request/lease_calls.h"
#include "request/listing_queue.h"
#include "request/peer_states.h"
#include "request/report.h"
#include "request/router_shared.h"
#include "request/shard_load.h"
#include "request/slow_log.h"
#include "request/topology_wait.h"
#include "request/txn_resolver.h"

namespace grey::kv {

// Why something is not done, for a person; "": the code's usual words.
struct Refusal {
  KvCode code = KvCode::ok;
  const char* message = "";
};

// Of a request without a deadline.
inline constexpr uint64_t kDefaultTimeoutNs = 5'000'000'000;

// A replica that this node opens at its start, and what the engine said of its partition.
struct ReplicaAtStart {
  LocalReplica replica;  // id 0: there is none
  Status status = ok_status();
  bool awaits_fork = false;  // the resident decides once the fork has ended
};

// All methods on its loop, unless they say otherwise.
class Router final : public RouteHost, private PeerObserver, private Task {
 public:
  Router(RouterShared* shared, uint32_t index);
  ~Router();

  // Registers for news of peers.
  void listen();
  // The cluster is formed: opens the replicas that live here, `replicas` by group. A partition that
  // could not be opened keeps its replica down alone.
  void begin(std::shared_ptr<const Topology> topology, const std::vector<ReplicaAtStart>& replicas);
  bool serving() const { return topology_ != nullptr && !left_; }
  void set_topology(std::shared_ptr<const Topology> topology);
  const std::shared_ptr<const Topology>& current_topology() const { return topology_; }
  // Those that live on this loop, whether or not this node has a replica.
  const std::vector<ShardReplica*>& replicas() const { return replicas_; }
  // Opens a replica; what goes wrong is told in the log and in reports.
  void open(ShardReplica* replica, const ReplicaAtStart& start);

  // See KvService::submit. A read waits only for the writes with the same `connection`.
  // Returns the key's group, or nothing if the request is refused. `account` may be null.
  // A put that is `over_quota` gets kQuotaExceeded, unless its session has an earlier outcome.
  std::optional<uint32_t> submit(const KvRequest* request, uint64_t connection,
                                 MemoryAccount* account, KvDone* done, bool over_quota = false);
  // Why no operation of a client is begun on this loop now, or ok.
  KvCode refusal() const;
  // One that a part of this service carries out is under way, and holds so much.
  void begun(uint64_t bytes);
  void ended(uint64_t bytes);
  // An operation of a part of this service, with its `sink`, on the loop it is to come back to.
  void submit_internal(Operation* operation);
  LoopResults* results() { return &results_; }
  InternalCalls* calls() override { return &calls_; }
  TxnResolver* resolver() override { return &resolver_; }
  void hurry_topology() override { topology_wait_.hurry(); }
  LeaseCalls* lease_calls() { return &lease_calls_; }
  TxnShared* txn_shared() override { return &shared_->txns; }

  // A forward_ message from a member; false: malformed.
  bool on_message(uint32_t from, const BufferRef* payload);

  void collect(std::vector<GroupReport>* out);
  // The group as it lives here, or null.
  ShardReplica* replica(uint32_t group);
  Loop* own_loop() { return loop_; }  // any thread
  Host* host() override { return shared_->host; }
  Storage* storage_engine() { return shared_->storage; }
  std::string access_rules() const { return shared_->access_rules(); }
  uint64_t max_key_bytes() const { return shared_->max_key_bytes; }
  uint64_t max_value_bytes() const { return shared_->max_value_bytes; }
  uint32_t shards() const { return topology_ ? topology_->shards() : 0; }
  // Needs a topology, and is valid until the next one. To keep it, keep current_topology().
  const ShardMap& map() const { return topology_->map; }
  // Of what has a time to live, or came with it: not all nodes may know what that is.
  Refusal refusal_of_time() const;
  // Of a key that only the interface of versioned keyspaces may use. Needs a topology.
  Refusal refusal_of_key(ByteView key) const;
  // Whether the other node answers.
  bool linked_to(uint32_t node) { return linked(node); }
  // How many operations and ranges of clients on this loop are under way.
  uint32_t live() const { return live_ + listings_.size(); }
  // Whether a request that leases depend on is admitted, although refusal() is `busy`.
  bool has_reserve() const;
  // For ages that are told: a loop's time may be from before a pause in which the request came.
  uint64_t exact_now_ns() const { return shared_->host->clock()->monotonic_ns(); }
  ListingQueue* listings() { return &listings_; }
  LargeWriteQueue* large_writes() { return &large_writes_; }
  LargeWriteQueue* large_commands() { return &large_commands_; }
  LargeWriteQueue* cheap_revocations() { return &cheap_revocations_; }
  // How many groups here have operations that are not answered, of whomever, and how many nodes'
  // answers wait for their link.
  uint64_t in_hand() const;
  ShardLoad* shard_load() { return &shard_load_; }
  SlowLog* slow_log() { return &slow_log_; }

  // Gives away what is led here, where someone else could lead.
  void hand_over_leaders(Completion* done);
  // Forwards nothing more to that process. Returns how many writes it has yet to answer.
  uint64_t stop_forwarding_to(uint32_t node, uint64_t boot_nonce);

  // This node belongs to the cluster no more: ends all replicas here, and opens none again.
  void leave();

  // Ends what lives here. Completes once, when nothing calls this any more.
  void stop(Completion* done);

 private:
  struct Outgoing {
    explicit Outgoing(uint32_t route) : batch(MessageType::forward_requests, route) {}
    ForwardBatch batch;
    std::vector<uint64_t> ids;
  };
  struct Replies {
    std::vector<ForwardBatch> messages;
    uint64_t deadline_ns = 0;  // of the request that waits longest
  };
  using Batch = std::vector<Operation*>;

  // RouteHost.
  Loop* loop() override { return loop_; }
  Storage* storage() override { return shared_->storage; }
  CorruptionMarks* corruption_marks() override { return shared_->corrupt.get(); }
  void save_replica(uint32_t group) override { shared_->save_replica(group); }
  const Topology& topology() override { return *topology_; }
  bool linked(uint32_t node) override { return peers_.is_linked(node); }
  bool accepts_requests(uint32_t node) override { return peers_.accepts_requests(node); }
  void forward(Operation* operation, uint32_t node) override;
  void query_leader(uint32_t group, uint32_t node) override;
  uint64_t silence_ns(uint32_t node) override { return peers_.silence_ns(node); }
  void forget(Operation* operation) override { forwarded_.erase(operation->id); }
  void finish(Operation* operation) override;
  void attend(GroupRoute* route) override;
  void redirect(Operation* operation) override { send_home(operation); }

  void drive_split(ShardReplica* replica) override { shared_->drive_split(this, replica); }
  FetchQueue* fetches() override { return &fetches_; }
  LargeValues* large_values() override { return &large_values_; }
  TransitMemory* transit_memory() override { return &shared_->transit; }
  RewriteBudget* rewrite_budget() override { return &shared_->rewrites; }
  bool has_reply_backlog(const Operation& operation) override;
  void applied(uint32_t group, uint64_t bytes) override;
  void sessions(int64_t change, const SessionCounts& counts) override;
  void journal_resized(JournalSize from, JournalSize to) override {
    shared_->journal_resized(from, to);
  }
  void failed(uint32_t group, Status status) override;
  ServedClock* served_clock() override { return &served_clock_; }
  void expired(uint64_t keys) override { shared_->expired->add(static_cast<double>(keys)); }
  void check_lease(uint32_t group, const LeaseId& id) override {
    lease_calls_.check_reference(group, id, map());
  }
  void end_lease(uint32_t group, const LeaseId& id) override { lease_calls_.end(group, id, map()); }
  void fenced(uint32_t group, const FenceId& id, FencedView view) override {
    if (shared_->fences) shared_->fences->fenced(group, id, std::move(view));
  }
  const char* undecided_message(uint64_t group) override;

  void on_peer_up(const PeerInfo* info) noexcept override;
  void on_peer_down(uint32_t number, PeerDown reason) noexcept override;
  void on_self(uint32_t) noexcept override {}
  void run() noexcept override;  // the tick

  KvCode fill(const KvRequest& request, bool over_quota, Operation* operation);
  void fill_write(const KvRequest& request, bool over_quota, Operation* operation);
  GroupRoute* route(uint32_t group);
  void add_routes();
  void refuse_unrouted(Operation* operation);
  void send_home(Operation* operation);
  void hand_over(uint32_t loop, Operation* operation);
  void arrive(Operation* operation);
  void take(Batch* batch);
  void deliver(Operation* operation);
  bool waits_for_memory(Operation* operation);
  void reply(Operation* operation);
  uint64_t end_timeline(Operation* operation);
  bool accept_request(uint32_t from, uint32_t reply_route, const ForwardedRequest& request,
                      const Buffer& message);
  void flush_local();
  void flush_forward();
  bool send_batch(uint32_t node, uint32_t route, ForwardBatch* batch, StatusCode* code);
  void not_sent(const Outgoing& outgoing);
  Outgoing& outgoing_to(uint32_t node);
  void want_tick(uint64_t not_before_ns = 0);
  void want_local_flush();
  void want_forward_flush();

  RouterShared* shared_;
  const uint32_t index_;
  Loop* loop_;
  std::shared_ptr<const Topology> topology_;
  std::vector<std::unique_ptr<GroupRoute>> routes_;  // by group; null: lives elsewhere
  std::vector<GroupRoute*> here_;                    // those that live here
  std::vector<ShardReplica*> replicas_;              // of here_
  PeerStates peers_;
  bool listening_ = false;
  bool left_ = false;
  ServedClock served_clock_;
  Ref<Timer> tick_;
  uint64_t tick_at_ns_ = UINT64_MAX;
  double waiting_told_ = 0;

  KeyGate gate_;
  uint32_t live_ = 0;
  uint64_t live_bytes_ = 0;
  ListingQueue listings_{loop_};
  FetchQueue fetches_;
  LargeValues large_values_;
  LoopResults results_;
  std::vector<Batch> outboxes_;  // by loop
  Batch deliveries_;
  Batch admitted_;
  std::vector<GroupRoute*> attended_;
  FunctionTask local_flush_;
  bool local_flush_due_ = false;

  std::unordered_map<uint64_t, Operation*> forwarded_;        // by id
  std::map<uint32_t, std::vector<Outgoing>> requests_;        // by node
  std::map<std::pair<uint32_t, uint32_t>, Replies> replies_;  // node and route
  std::vector<ForwardedRequest> decoded_requests_;
  std::vector<ForwardedReply> decoded_replies_;
  FunctionTask forward_flush_;
  const uint64_t first_id_;  // plus a group: the id of its leader queries
  uint64_t next_id_ = first_id_ + kMaxGroups;
  bool forward_flush_due_ = false;

  InternalCalls calls_{loop_, [this](Operation* operation) { submit_internal(operation); }};
  TopologyWait topology_wait_{&calls_};
  TxnResolver resolver_{&calls_};
  LeaseCalls lease_calls_{&calls_};
  static constexpr uint64_t kCheapRevocationsInFlightBytes = 8 << 20;
  LargeWriteQueue large_writes_{&calls_, [this] { return shared_->rewrites.limit(); }};
  LargeWriteQueue large_commands_{
      &calls_, [this] { return shared_->rewrites.limit() / shared_->host->loop_count(); }};
  LargeWriteQueue cheap_revocations_{&calls_, [] { return kCheapRevocationsInFlightBytes; }};
  std::map<uint64_t, std::string> undecided_messages_;  // by group

  uint32_t routes_stopping_ = 0;
  Completion* stop_done_ = nullptr;
  ShardLoad shard_load_;
  SlowLog slow_log_{shared_->host, &topology_};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ROUTER_H_
