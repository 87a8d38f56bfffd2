#include "request/router.h"

#include <algorithm>
#include <cassert>
#include <functional>

#include "layout/placement.h"
#include "layout/slots.h"
#include "shard/value_record.h"
#include "shard/versioned/keyspace_keys.h"

namespace grey::kv {
namespace {

Buffer data_key(ByteView key) {
  Buffer buffer = Buffer::allocate(key.size + 1);
  buffer.mutable_data()[0] = kDataPrefix;
  std::memcpy(buffer.mutable_data() + 1, key.data, key.size);
  return buffer;
}

}  // namespace

Router::Router(RouterShared* shared, uint32_t index)
    : shared_(shared),
      index_(index),
      loop_(shared->host->loop(index)),
      served_clock_(loop_, shared_->host->clock()),
      fetches_(loop_, fetch_slots_per_loop(shared->host->loop_count())),
      results_{loop_, &calls_, shared->memory->of_loop(index),
               shared->memory->of_loop(index)->open_account()},
      outboxes_(shared->host->loop_count()),
      local_flush_([this] { flush_local(); }),
      forward_flush_([this] { flush_forward(); }),
      // Random, so that an answer to an earlier run of this process fits nothing.
      first_id_(shared->host->random()->next()) {}

Router::~Router() = default;

void Router::listen() {
  tick_ = Ref<Timer>::adopt(loop_->make_timer(this));
  shared_->host->peers()->add_observer(loop_, this);
  listening_ = true;
}

std::optional<uint32_t> Router::submit(const KvRequest* request, uint64_t connection,
                                       MemoryAccount* account, KvDone* done, bool over_quota) {
  auto* operation = new Operation(static_cast<OperationKind>(request->operation));
  operation->client = done;
  operation->timeline.start(loop_->now_ns());
  operation->origin_loop = index_;
  const KvCode code = fill(*request, over_quota, operation);
  begun(operation->payload.size());
  if (code != KvCode::ok) {
    operation->code = code;
    deliveries_.push_back(operation);
    want_local_flush();
    return std::nullopt;
  }
  const uint32_t group = operation->group;
  if (!operation->is_write()) {
    operation->memory.open(&results_, account);
    operation->allowance_bytes = operation->memory.first_allowance(1);
  }
  operation->gated = true;
  operation->key_hash += connection;
  if (gate_.enter(operation)) send_home(operation);
  return group;
}

KvCode Router::refusal() const {
  if (!topology_ || shared_->draining.load(std::memory_order_relaxed) || stop_done_) {
    return KvCode::starting;
  }
  const bool full = live_ >= shared_->max_operations || live_bytes_ > shared_->max_operation_bytes;
  return full ? KvCode::busy : KvCode::ok;
}

Refusal Router::refusal_of_time() const {
  const ClusterWish& cluster = topology_->control->cluster;
  const bool comes = topology_->control->revision == 0 || cluster.next_level >= kTimeLevel;
  if (cluster.level >= kTimeLevel || comes) return {};  // its group waits for it
  return {KvCode::not_implemented,
          "TTLs, add, append and touch require feature level 2, but the cluster is at level 1; "
          "upgrade all nodes, then run greyctl cluster finalize. Nothing was written"};
}

bool Router::has_reserve() const {
  return live() < 2 * shared_->max_operations;
}

// A key that is written while the level rises would be hidden a moment later.
Refusal Router::refusal_of_key(ByteView key) const {
  if (!is_keyspace_key(text_of(key))) return {};
  if (topology_->control->cluster.level >= kKeyspaceLevel) {
    return {KvCode::bad_request,
            "keys that begin with __keyspace__/{ belong to versioned keyspaces; use the etcd API "
            "for them. If an older version stored such keys, run greyctl cluster "
            "rename-reserved-keys"};
  }
  if (topology_->control->revision != 0 && !topology_->hides_keyspace_keys()) return {};
  return {KvCode::starting,
          "the cluster is changing its feature level, which reserves the keys that begin with "
          "__keyspace__/{; nothing was written"};
}

void Router::begun(uint64_t bytes) {
  ++live_;
  live_bytes_ += bytes;
}

void Router::ended(uint64_t bytes) {
  --live_;
  live_bytes_ -= bytes;
}

KvCode Router::fill(const KvRequest& request, bool over_quota, Operation* operation) {
  const bool write = operation->is_write();
  if (!write) operation->consistency = request.consistency;
  operation->deadline_ns =
      request.deadline_ns != 0 ? request.deadline_ns : loop_->now_ns() + kDefaultTimeoutNs;
  const ByteView key = view_of(request.key);
  const ByteView value =
      operation->kind == OperationKind::put ? view_of(request.value) : ByteView{nullptr, 0};
  if (request.ttl_ms != 0 && operation->kind != OperationKind::put) {
    operation->message = "this operation does not accept a TTL";
    return KvCode::bad_request;
  }
  if (write && request.has_session != 0 && request.serial == 0) {
    operation->message = "session serials start at 1";
    return KvCode::bad_request;
  }
  if (key.size == 0) {
    operation->message = "the key is empty";
    return KvCode::bad_request;
  }
  if (key.size > shared_->max_key_bytes || value.size > shared_->max_value_bytes) {
    return KvCode::too_large;
  }
  if (left_) {
    operation->message = "this node was removed from the cluster; use another node";
    return KvCode::starting;
  }
  if (const KvCode code = refusal(); code != KvCode::ok) return code;
  if (const Refusal refused = refusal_of_key(key); refused.code != KvCode::ok) {
    operation->message = refused.message;
    return refused.code;
  }
  if (request.ttl_ms != 0) {
    const Refusal refused = refusal_of_time();
    operation->message = refused.message;
    if (refused.code != KvCode::ok) return refused.code;
  }
  if (over_quota && request.has_session == 0) return kQuotaExceeded;
  if (write) {
    fill_write(request, over_quota, operation);
  } else {
    operation->payload = data_key(key);
    operation->key = {operation->payload.data() + 1, key.size};
  }
  operation->key_hash = std::hash<std::string_view>{}(text_of(key));
  operation->group = map().group_of(key);
  return KvCode::ok;
}

void Router::fill_write(const KvRequest& request, bool over_quota, Operation* operation) {
  const bool put = operation->kind == OperationKind::put;
  Command command;
  command.type = put ? CommandType::put : CommandType::erase;
  command.condition = request.condition;
  command.revision = request.condition == KvCondition::revision_is ? request.revision : 0;
  if (request.condition == KvCondition::one_of || request.condition == KvCondition::none_of) {
    command.revisions.assign(request.revisions, request.revisions + request.revision_count);
  }
  command.key = view_of(request.key);
  if (put) command.value = view_of(request.value);
  command.ttl_ms = request.ttl_ms;
  if (request.has_session != 0) {
    CommandSession& session = command.session.emplace();
    std::memcpy(session.client.data(), request.session_id, session.client.size());
    session.serial = request.serial;
    session.retention_ms = shared_->session_retention_ms;
    session.fingerprint = fingerprint_of(command);
    session.over_quota = over_quota;
    if (over_quota) command.value = {nullptr, 0};
    operation->session = true;
  }
  operation->payload = encode_command(command);
  operation->key = {
      operation->payload.data() + operation->payload.size() - command.key.size - command.value.size,
      command.key.size};
}

void Router::submit_internal(Operation* operation) {
  operation->origin_loop = index_;
  operation->timeline.start(loop_->now_ns());
  send_home(operation);
}

void Router::send_home(Operation* operation) {
  const uint32_t home = shared_->consensus->loop_of(operation->group);
  if (home == index_) {
    arrive(operation);
  } else {
    hand_over(home, operation);
  }
}

void Router::hand_over(uint32_t loop, Operation* operation) {
  outboxes_[loop].push_back(operation);
  want_local_flush();
}

void Router::arrive(Operation* operation) {
  GroupRoute* home = route(operation->group);
  // Another loop or node may know of the group, or serve, before this loop does.
  if (!home && (!topology_ || stop_done_)) return refuse_unrouted(operation);
  want_tick();
  home ? home->start(operation) : topology_wait_.hold(operation);
}

void Router::refuse_unrouted(Operation* operation) {
  const bool is_running = topology_ && !stop_done_;
  operation->code =
      sequel_of(is_running ? Ending::nobody_to_ask : Ending::service_stops, operation->is_write())
          .code;
  if (operation->is_write() && operation->write().doubtful)
    operation->code = KvCode::unknown_outcome;
  operation->forward_outcome = ForwardOutcome::not_leader;
  finish(operation);
}

void Router::want_tick(uint64_t not_before_ns) {
  const uint64_t at_ns = std::max(not_before_ns, loop_->now_ns() + GroupRoute::kTickNs);
  if (tick_at_ns_ <= at_ns || !tick_) return;
  tick_at_ns_ = at_ns;
  tick_->arm(at_ns);
}

void Router::take(Batch* batch) {
  for (Operation* operation : *batch) {
    operation->returning ? deliver(operation) : arrive(operation);
  }
}

void Router::finish(Operation* operation) {
  if (operation->from_node != 0) {
    reply(operation);
    return;
  }
  if (operation->origin_loop == index_) {
    deliveries_.push_back(operation);
    want_local_flush();
    return;
  }
  operation->returning = true;
  operation->timeline.enter(Phase::queue, exact_now_ns());
  hand_over(operation->origin_loop, operation);
}

// Returns the exact time, which includes whatever blocked the loop in this iteration.
uint64_t Router::end_timeline(Operation* operation) {
  const uint64_t now_ns = exact_now_ns();
  operation->timeline.update(now_ns);
  slow_log_.operation_ended(*operation, now_ns);
  return now_ns;
}

// For a client's get. It stays in the key gate, so later writes of its connection do not pass it.
bool Router::waits_for_memory(Operation* operation) {
  const bool is_withheld = operation->code == kResultWithheld;
  const uint64_t bytes = is_withheld ? operation->read().withheld_bytes : operation->value.size();
  if (!is_withheld && operation->memory.keep(bytes)) {
    operation->memory.note(bytes);
    return false;
  }
  operation->value = {};
  operation->revision = operation->expires_ms = 0;
  operation->progress.emplace<ReadProgress>().of_kind = GetProgress{};
  operation->returning = false;
  operation->allowance_bytes = bytes;
  operation->timeline.enter(Phase::queue, loop_->now_ns());
  operation->memory.trim(0);
  operation->memory.reserve(bytes, &operation->deadline_ns, [this, operation](bool granted) {
    operation->code = granted ? KvCode::ok : KvCode::busy;
    operation->message = granted ? "" : kNoResultMemory;
    granted ? send_home(operation) : deliver(operation);
  });
  return true;
}

void Router::deliver(Operation* operation) {
  if (operation->gated && !operation->is_write() && waits_for_memory(operation)) return;
  const uint64_t now_ns = end_timeline(operation);
  if (operation->sink) {
    operation->sink->operation_done(operation);
    return;
  }
  ended(operation->payload.size());
  if (operation->gated) {
    gate_.leave(*operation, &admitted_);
    Batch admitted;
    admitted.swap(admitted_);
    for (Operation* next : admitted) send_home(next);
  }
  KvResponse response{};
  response.struct_size = sizeof(response);
  response.code = operation->code;
  response.revision = operation->revision;
  response.expires_ms = operation->expires_ms;
  response.age_ms = age_ms(operation->current_at_ns, now_ns);
  response.value = operation->value.ref();
  response.message = *operation->message ? operation->message : usual_message(operation->code);
  operation->client->done(&response);
  delete operation;
}

void Router::attend(GroupRoute* route) {
  if (route->attended) return;
  route->attended = true;
  attended_.push_back(route);
  want_local_flush();
}

void Router::applied(uint32_t group, uint64_t bytes) {
  if (group == kControlGroup && shared_->control) shared_->control->control_applied();
  shared_->unflushed_bytes.fetch_add(bytes, std::memory_order_relaxed);
}

void Router::sessions(int64_t change, const SessionCounts& counts) {
  shared_->sessions->add(static_cast<double>(change));
  if (counts.repeated != 0) shared_->repeated->add(static_cast<double>(counts.repeated));
  if (counts.crowded_out != 0) shared_->crowded_out->add(static_cast<double>(counts.crowded_out));
}

void Router::failed(uint32_t group, Status status) {
  log_line(shared_->host, LogLevel::error, group_name(group), ": ", describe(status));
}

const char* Router::undecided_message(uint64_t group) {
  std::string& message = undecided_messages_[std::min<uint64_t>(group, topology_->groups())];
  if (message.empty()) {
    message =
        "a key is locked by a transaction whose outcome needs " +
        group_name(static_cast<uint32_t>(group)) +
        ", which is unavailable; only stale reads of the key work. See greyctl cluster status";
  }
  return message.c_str();
}

void Router::want_local_flush() {
  if (local_flush_due_) return;
  local_flush_due_ = true;
  loop_->defer(TurnPhase::step, &local_flush_);
}

void Router::flush_local() {
  local_flush_due_ = false;
  std::vector<GroupRoute*> attended;
  attended.swap(attended_);
  for (GroupRoute* next : attended) {
    next->attended = false;
    next->pump();
    if (!next->idle()) want_tick();
  }
  Batch deliveries;
  deliveries.swap(deliveries_);
  for (Operation* operation : deliveries) deliver(operation);
  for (uint32_t i = 0; i < outboxes_.size(); ++i) {
    if (outboxes_[i].empty()) continue;
    Router* target = shared_->routers[i].get();
    post(shared_->host->loop(i),
         [target, batch = std::exchange(outboxes_[i], {})]() mutable { target->take(&batch); });
  }
}

void Router::on_peer_up(const PeerInfo* info) noexcept {
  peers_.link_up(*info);
  for (GroupRoute* next : here_) {
    if (next->waiting() != 0) attend(next);
  }
}

void Router::on_peer_down(uint32_t number, PeerDown) noexcept {
  if (!linked(number)) return;
  peers_.link_down(number);
  for (GroupRoute* next : here_) next->peer_down(number);
}

void Router::run() noexcept {
  tick_at_ns_ = UINT64_MAX;
  const auto is_late = [this](const Operation& each) {
    return each.deadline_ns <= loop_->now_ns();
  };
  for (Operation* operation : topology_wait_.take(is_late)) refuse_unrouted(operation);
  uint64_t again_ns = replies_.empty() && topology_wait_.is_empty() ? UINT64_MAX : 0;
  double waiting = 0;
  // The first shard that asks gets the engine's slot for a large write, so the order varies.
  const uint64_t first = (loop_->now_ns() * 0x9E3779B97F4A7C15) >> 32;
  for (size_t i = 0; i < here_.size(); ++i) {
    GroupRoute* next = here_[(first + i) % here_.size()];
    if (next->idle()) continue;
    if (next->tick_due_ns() <= loop_->now_ns()) {
      next->tick();
      waiting += static_cast<double>(next->delayed());
    }
    again_ns = std::min(again_ns, next->tick_due_ns());
  }
  shared_->waiting->add(waiting - waiting_told_);  // the gauge is the sum of all loops
  waiting_told_ = waiting;
  if (!replies_.empty()) want_forward_flush();
  want_tick(again_ns);
}

uint64_t Router::in_hand() const {
  const auto busy = std::count_if(here_.begin(), here_.end(),
                                  [](const GroupRoute* next) { return !next->idle(); });
  return static_cast<uint64_t>(busy) + replies_.size();
}

void Router::hand_over_leaders(Completion* done) {
  auto missing = std::make_shared<uint32_t>(1);
  const auto ended = [missing, done](Status) {
    if (--*missing == 0) done->complete(ok_status());
  };
  for (ShardReplica* next : replicas_) {
    GroupStatus status{};
    status.struct_size = sizeof(status);
    if (next->group()) next->group()->status(&status);
    if (status.role != GroupRole::leader || status.replica_count < 2) continue;
    ++*missing;
    next->group()->transfer(0, completion(ended));
  }
  ended(ok_status());
}

void Router::leave() {
  left_ = true;
  for (ShardReplica* next : replicas_) {
    if (next->group() && !next->closing()) next->close([] {});
  }
}

void Router::stop(Completion* done) {
  stop_done_ = done;
  if (listening_) shared_->host->peers()->remove_observer(loop_, this);
  listening_ = false;
  calls_.stop();
  results_.shared_account->disconnect();
  for (Operation* held : topology_wait_.take([](const Operation&) { return true; }))
    refuse_unrouted(held);
  routes_stopping_ = 1;
  auto stopped = [this](Status) {
    if (--routes_stopping_ != 0) return;
    tick_ = {};
    // One turn later, so that what was handed over meanwhile is delivered.
    calls_.close([this] { post(loop_, [this] { stop_done_->complete(ok_status()); }); });
  };
  for (GroupRoute* next : here_) {
    ++routes_stopping_;
    next->stop(completion(stopped));
  }
  stopped(ok_status());
}

}  // namespace grey::kv
