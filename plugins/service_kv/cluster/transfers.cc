#include "cluster/transfers.h"

#include <algorithm>
#include <boost/json.hpp>

#include "cluster/awaited_calls.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

constexpr uint64_t kLookAgainNs = 50'000'000;  // before the cluster is looked at again
// What one node hands over at once: each of these groups takes no writes for some milliseconds.
constexpr size_t kOrdersAtOnce = 8;
constexpr size_t kMaxJobs = 64;

bool surely_not_begun(StatusCode code) {
  return code == StatusCode::not_leader || code == StatusCode::busy ||
         code == StatusCode::invalid_argument || code == StatusCode::no_quorum;
}

TransferResult result_of(uint32_t group, Status status) {
  if (status.ok()) return {group, TransferOutcome::done, ""};
  return {group,
          surely_not_begun(status.code) ? TransferOutcome::refused : TransferOutcome::uncertain,
          group_name(group) + ": " + describe(status)};
}

// On the group's loop.
void carry_out(Router* router, const TransferOrder& order, uint32_t own_number, uint64_t keep_ns,
               Completion* done) {
  ShardReplica* replica = router->replica(order.group);
  GroupStatus status{};
  status.struct_size = sizeof(status);
  if (replica && replica->group()) replica->group()->status(&status);
  if (status.role != GroupRole::leader || status.term != order.term) {
    return done->complete(make_status(StatusCode::not_leader));
  }
  if (order.to != own_number) return replica->group()->transfer(order.to, done);
  replica->group()->keep_leadership(keep_ns);
  done->complete(ok_status());
}

}  // namespace

// What one request has seen and ordered so far.
struct Transfers::Progress {
  struct Ordered {
    uint64_t term = 0;
    bool doubtful = false;  // an order in this term may work yet, whatever becomes of another one
  };

  TransferWish wish;
  std::map<uint32_t, uint32_t> first_leaders;  // by group, as they were first seen
  std::map<uint32_t, Ordered> ordered;         // by group: not known to have done nothing
  KeptGroups kept;
  bool moved = false;              // some group has another leader than at first
  bool pauses = false;             // before the next look
  const char* code = "no_quorum";  // why it is not done yet
  std::string waits_for;

  void note_leaders(const std::map<uint32_t, KnownLeader>& leaders) {
    for (const auto& [group, leader] : leaders) {
      if (!wish.all && group != wish.group) continue;
      const uint32_t first = first_leaders.try_emplace(group, leader.node).first->second;
      moved = moved || first != leader.node;
      const auto open = ordered.find(group);
      if (open != ordered.end() && open->second.term < leader.term) ordered.erase(open);
    }
    // Who leads at first is to be followed by somebody else: once.
    if (wish.to == 0 && wish.from == 0 && leaders.contains(wish.group)) {
      wish.from = leaders.at(wish.group).node;
    }
  }

  void note_result(uint32_t node, const TransferOrder& order, const TransferResult& result) {
    if (result.outcome == TransferOutcome::done) {
      if (order.to == node) kept[order.group] = order.term;
      return;
    }
    pauses = true;
    code = "node_unavailable";
    waits_for = result.reason;
    const auto open = ordered.find(order.group);
    if (open == ordered.end() || open->second.term != order.term) return;
    if (result.outcome == TransferOutcome::uncertain) open->second.doubtful = true;
    if (!open->second.doubtful) ordered.erase(open);
  }

  // A refusal promises that nothing was changed.
  Document failure(Document refusal) const {
    if (!moved && ordered.empty()) return refusal;
    std::string text = "the transfer started but is not confirmed";
    if (!waits_for.empty()) text += " (" + waits_for + ")";
    return error_document(504, "unknown_outcome", text + "; it is safe to retry", false);
  }
};

Transfers::Transfers(RouterShared* shared, Gatherer* gatherer, uint64_t keep_ns)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      gatherer_(gatherer),
      keep_ns_(keep_ns) {}

void Transfers::set_topology(const std::shared_ptr<const Topology>& topology) {
  if (topology->knows_placement()) topology_ = topology;  // until then requests are refused
}

void Transfers::add_actions(ActionDispatcher* actions) {
  actions->serve<action::Transfer>(&scope_, std::bind_front(&Transfers::decide, this));
}

Async<HandlerResult> Transfers::decide(const action::Transfer& arguments, const ActionCall& call) {
  if (!topology_ || scope_.stopping() || shared_->draining.load()) {
    const char* why = topology_ ? "this node is shutting down" : "this node is still starting";
    co_return error_document(KvCode::starting, why);
  }
  TransferWish wish;
  if (auto refusal = read_transfer_wish(arguments, *topology_, &wish)) co_return *refusal;
  if (call.is_dry_run) co_return co_await preview(wish);
  PlannedChange change;
  change.finish = [this, wish, &call](bool) {
    return transfer_unless_busy(wish, call.deadline_ns());
  };
  co_return change;
}

Async<Document> Transfers::preview(TransferWish wish) {
  const Gatherer::View view = co_await gatherer_->gather();
  if (scope_.stopping()) co_return not_serving();
  const TransferPlan plan = plan_transfer(*view, wish, {});
  if (plan.done) co_return preview_document(false);
  if (plan.refusal) co_return *plan.refusal;
  if (plan.orders.empty() && plan.keeps.empty()) {
    co_return error_document(503, plan.code, plan.waits_for, true);
  }
  co_return preview_document(!plan.orders.empty());
}

Async<Document> Transfers::transfer_unless_busy(TransferWish wish, uint64_t deadline_ns) {
  if (running_ >= kMaxJobs) {
    co_return error_document(KvCode::busy, "too many transfers in progress; retry later");
  }
  ++running_;
  const Document response = co_await transfer(wish, deadline_ns);
  --running_;
  co_return response;
}

Async<Document> Transfers::transfer(TransferWish wish, uint64_t deadline_ns) {
  Progress progress;
  progress.wish = wish;
  while (!scope_.stopping()) {
    const auto view = co_await scope_.with_deadline(gatherer_->gather(), deadline_ns);
    if (!view) break;
    const TransferPlan plan = plan_transfer(**view, progress.wish, progress.kept);
    progress.note_leaders(plan.leaders);
    if (plan.done) co_return success(progress, plan);
    if (plan.refusal) co_return progress.failure(*plan.refusal);
    if (!plan.waits_for.empty()) {
      progress.code = plan.code;
      progress.waits_for = plan.waits_for;
    }
    co_await give_orders(&progress, plan, deadline_ns);
    if (scope_.now_ns() >= deadline_ns) break;
  }
  if (scope_.stopping()) {
    co_return progress.failure(error_document(503, "starting", "this node is shutting down", true));
  }
  const std::string why = progress.waits_for.empty() ? "timed out" : progress.waits_for;
  co_return progress.failure(
      error_document(503, progress.code, "nothing was transferred: " + why, true));
}

Async<> Transfers::give_orders(Progress* progress, const TransferPlan& plan, uint64_t deadline_ns) {
  std::map<uint32_t, std::vector<TransferOrder>> all = plan.orders;
  for (auto& [node, orders] : all) {
    if (orders.size() > kOrdersAtOnce) orders.resize(kOrdersAtOnce);
  }
  for (const auto& [node, orders] : plan.keeps) {
    all[node].insert(all[node].end(), orders.begin(), orders.end());
  }
  // A hand-over ends within an election timeout; the results may be lost, though.
  const uint64_t over_ns =
      std::min(deadline_ns, scope_.now_ns() + 2 * topology_->election_timeout_ns);
  progress->pauses = true;  // if nothing is sent; otherwise the last call to end decides
  std::vector<Async<>> calls;
  calls.reserve(all.size());
  for (const auto& [node, orders] : all)
    calls.push_back(send_orders(progress, node, orders, over_ns));
  co_await when_all(std::move(calls));
  const uint64_t wake_ns = std::min(deadline_ns, scope_.now_ns() + kLookAgainNs);
  if (progress->pauses) co_await scope_.sleep_until(wake_ns);
}

Async<> Transfers::send_orders(Progress* progress, uint32_t node, std::vector<TransferOrder> orders,
                               uint64_t deadline_ns) {
  const std::vector<uint8_t> bytes = encode_transfer_orders({0, keep_ns_, orders});
  const std::string request(bytes.begin(), bytes.end());
  TransferResults reply;
  const auto accept = [&reply](uint32_t /*node*/, ByteView message) {
    return decode_transfer_results(message, &reply);
  };
  const RpcOutcome outcome =
      co_await shared_->rpc->ask_peer(&scope_, node, request, deadline_ns, accept);
  if (outcome == RpcOutcome::not_sent) {
    progress->code = "node_unavailable";
    progress->waits_for = std::string(topology_->node_id(node)) + " cannot be reached";
    co_return;
  }
  for (const TransferOrder& order : orders) {
    if (order.to == node) continue;
    Progress::Ordered& ordered = progress->ordered[order.group];
    ordered = {order.term, ordered.term == order.term};
  }
  if (outcome != RpcOutcome::replied) {
    reply.results.clear();                     // of a malformed reply
    co_await scope_.sleep_until(deadline_ns);  // the next look shows what has happened
  }
  progress->pauses = false;
  for (const TransferResult& result : reply.results) {
    const auto order = std::ranges::find(orders, result.group, &TransferOrder::group);
    if (order != orders.end()) progress->note_result(node, *order, result);
  }
}

void Transfers::listen(PeerRpc* rpc) {
  rpc->listen(MessageType::transfer_orders, [this](const PeerMessage& received) {
    TransferOrders message;
    if (!decode_transfer_orders(received.bytes, &message)) return false;
    if (topology_ && !scope_.stopping()) scope_.spawn(execute(received.from, std::move(message)));
    return true;
  });
}

Async<> Transfers::execute(uint32_t from, TransferOrders message) {
  std::vector<Async<TransferResult>> parts;
  parts.reserve(message.orders.size());
  for (const auto& order : message.orders) parts.push_back(execute_order(order, message.keep_ns));
  std::vector<TransferResult> results = co_await when_all(std::move(parts));
  const std::vector<uint8_t> bytes = encode_transfer_results({message.id, std::move(results)});
  if (!scope_.stopping()) shared_->rpc->send(from, {bytes.begin(), bytes.end()});
}

Async<TransferResult> Transfers::execute_order(TransferOrder order, uint64_t keep_ns) {
  Status status = make_status(StatusCode::invalid_argument);
  if (order.group < topology_->groups()) {
    Router* router = shared_->routers[shared_->consensus->loop_of(order.group)].get();
    const auto start = std::bind_front(carry_out, router, order, topology_->own_number, keep_ns);
    status = co_await await_handover(&scope_, router->own_loop(), start);
  }
  co_return result_of(order.group, status);
}

Document Transfers::success(const Progress& progress, const TransferPlan& plan) const {
  json::array moved;
  for (const auto& [group, first] : progress.first_leaders) {
    const auto now = plan.leaders.find(group);
    if (now == plan.leaders.end() || now->second.node == first) continue;
    if (progress.wish.all && first != progress.wish.from) continue;
    json::object out;
    out["shard"] = group == kControlGroup ? json::value("control") : json::value(group - 1);
    out["from"] = topology_->node_id(first);
    out["to"] = topology_->node_id(now->second.node);
    out["term"] = now->second.term;
    moved.emplace_back(std::move(out));
  }
  json::object out;
  out["done"] = true;
  out["leader"] = nullptr;
  out["term"] = nullptr;
  const auto asked = plan.leaders.find(progress.wish.all ? kControlGroup : progress.wish.group);
  if (asked != plan.leaders.end()) {
    out["leader"] = topology_->node_id(asked->second.node);
    out["term"] = asked->second.term;
  }
  out["moved"] = std::move(moved);
  return {200, json::serialize(out)};
}

}  // namespace grey::kv
