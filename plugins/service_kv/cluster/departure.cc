#include "cluster/departure.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "cluster/awaited_calls.h"
#include "layout/field_codec.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

constexpr uint64_t kAgainNs = 10'000'000;
constexpr uint64_t kCatchUpLimitNs = 30'000'000'000;
constexpr uint64_t kCatchUpLookNs = 200'000'000;
constexpr uint64_t kClientsLimitNs = 5'000'000'000;
// A group that loses its quorum during the handover never reports a successor.
constexpr uint64_t kHandOverLimitNs = 10'000'000'000;
constexpr uint64_t kOthersLimitNs = 1'000'000'000;

// Whether some node takes this one for the leader of a group that it does not lead any more, and so
// may still send it requests.
bool is_taken_for_leader(const ClusterView& view) {
  const uint32_t own = view.topology->own_number;
  const auto here = view.reports.find(own);
  const auto leads = [&](uint32_t group) {
    return here != view.reports.end() &&
           std::any_of(here->second.groups.begin(), here->second.groups.end(),
                       [group](const GroupReport& report) {
                         return report.group == group && report.role == GroupRole::leader;
                       });
  };
  for (const auto& [number, node] : view.reports) {
    if (number == own) continue;
    for (const GroupReport& report : node.groups) {
      if (report.leader == own && !leads(report.group)) return true;
    }
  }
  return false;
}

// A voter that answers its leader and lacks what this node has, in a group that would be left
// without a quorum of whole ones; "" if there is none. Those that are away are not waited for.
std::string voter_to_wait_for(const ClusterView& view) {
  if (!view.topology) return "";
  const uint32_t own = view.topology->own_number;
  for (const uint32_t group : serving_groups(view)) {
    const GroupSummary summary = summarize(view, group);
    if (!summary.leader) continue;
    uint32_t whole = 0;
    uint32_t late = 0;
    bool ours = false;
    for (const ReplicaReport& replica : summary.leader->replicas) {
      if (replica.role == ReplicaRole::learner) continue;
      if (replica.node == own) {
        ours = true;
      } else if (replica.node == summary.leader_number || is_whole(*summary.leader, replica)) {
        ++whole;
      } else if (replica.recently_active) {
        late = replica.node;
      }
    }
    if (ours && late != 0 && whole < summary.voters / 2 + 1) return view.topology->node_id(late);
  }
  return "";
}

// The members whose release understands the notice, even before the cluster has its level.
std::vector<uint32_t> notice_recipients(const ClusterView& view) {
  if (!view.topology) return {};
  const bool has_level = view.topology->control->cluster.level >= kDepartureNoticeLevel;
  std::vector<uint32_t> recipients;
  for (const Member* member : view.topology->members) {
    if (member->number == view.topology->own_number) continue;
    const auto report = view.reports.find(member->number);
    if (has_level ||
        (report != view.reports.end() && report->second.highest_level >= kDepartureNoticeLevel)) {
      recipients.push_back(member->number);
    }
  }
  return recipients;
}

}  // namespace

Async<> Departure::depart(Completion* done) {
  const Gatherer::View view = co_await wait_for_voters();
  if (scope_.stopping()) co_return;
  shared_->draining = true;
  co_await wait_for_clients();
  co_await hand_over();
  const uint64_t deadline_ns = scope_.now_ns() + kOthersLimitNs;
  const std::vector<uint32_t> recipients = notice_recipients(*view);
  const bool confirmed = co_await notify(recipients, deadline_ns);
  const bool told_all = view->topology && recipients.size() + 1 == view->topology->members.size();
  if (confirmed && !told_all) co_await wait_for_calm(deadline_ns);  // for an older release
  if (!scope_.stopping()) done->complete(ok_status());
}

Async<Gatherer::View> Departure::wait_for_voters() {
  const uint64_t deadline_ns = scope_.now_ns() + kCatchUpLimitNs;
  std::string logged;
  while (!scope_.stopping()) {
    const Gatherer::View view = co_await gatherer_->gather();
    const std::string late = voter_to_wait_for(*view);
    if (late.empty() || scope_.stopping() || scope_.now_ns() >= deadline_ns) co_return view;
    if (std::exchange(logged, late) != late) {
      log_line(shared_->host, LogLevel::info, "delaying shutdown by up to 30 s: while ", late,
               " is catching up, some shards need this node to accept writes");
    }
    co_await scope_.sleep(kCatchUpLookNs);
  }
  co_return nullptr;
}

Async<> Departure::wait_for_clients() {
  const uint64_t deadline_ns = scope_.now_ns() + kClientsLimitNs;
  const auto count_live = [](Router* router) { return router->live(); };
  while (!scope_.stopping()) {
    const uint64_t live = co_await sum_over_routers(count_live);
    if (live == 0 || scope_.now_ns() >= deadline_ns) break;
    co_await scope_.sleep(kAgainNs);
  }
}

Async<> Departure::hand_over() {
  const uint64_t deadline_ns = scope_.now_ns() + kHandOverLimitNs;
  std::vector<Async<Status>> handovers;
  for (const auto& router : shared_->routers) {
    const auto start = [one = router.get()](Completion* done) { one->hand_over_leaders(done); };
    handovers.push_back(await_handover(&scope_, router->own_loop(), start, deadline_ns));
  }
  co_await when_all(std::move(handovers));
}

// The handover alone does not stop their requests: a node without a replica of a shard does not
// hear of its new leader, and a leadership can return here at any time.
Async<bool> Departure::notify(std::vector<uint32_t> recipients, uint64_t deadline_ns) {
  while (!scope_.stopping()) {
    std::vector<uint32_t> linked = recipients;
    std::erase_if(linked, [this](uint32_t node) { return !shared_->routers[0]->linked_to(node); });
    size_t confirmed = 0;
    const auto accept = [&confirmed](uint32_t /*node*/, ByteView reply) {
      uint64_t awaited_writes = 0;
      if (!decode_fields(rpc_body(reply), kPlainFields, &awaited_writes)) return false;
      if (awaited_writes == 0) ++confirmed;
      return true;
    };
    co_await shared_->rpc->ask_members(&scope_, linked, rpc_head(MessageType::departure_request),
                                       deadline_ns, accept);
    if (scope_.now_ns() >= deadline_ns) break;
    if (confirmed == linked.size()) co_return true;
    co_await scope_.sleep(kAgainNs);
  }
  co_return false;
}

// Calm twice: what a node sent before its first answer has come by the second one, and what it was
// sent before the second question it has read.
Async<> Departure::wait_for_calm(uint64_t deadline_ns) {
  const auto count_in_hand = [](Router* router) { return router->in_hand(); };
  bool was_calm = false;
  while (!scope_.stopping()) {
    const uint64_t in_hand = co_await sum_over_routers(count_in_hand);
    const Gatherer::View view = co_await gatherer_->gather();
    const bool calm = in_hand == 0 && (!view->topology || !is_taken_for_leader(*view));
    if ((was_calm && calm) || scope_.now_ns() >= deadline_ns) break;
    was_calm = calm;
    co_await scope_.sleep(kAgainNs);
  }
}

Async<uint64_t> Departure::sum_over_routers(std::function<uint64_t(Router*)> count) {
  const auto of_loop = [&](uint32_t loop) { return count(shared_->routers[loop].get()); };
  const auto counts = co_await ask_every_loop(scope_.loop(), shared_->host, of_loop);
  co_return std::reduce(counts.begin(), counts.end());
}

void Departure::listen(PeerRpc* rpc) {
  rpc->listen(MessageType::departure_request, std::bind_front(&Departure::on_notice, this));
}

bool Departure::on_notice(const PeerMessage& message) {
  PeerCaller caller{message.from, 0};
  FieldDecoder decoder(message.bytes);
  decoder.header(MessageType::departure_request);
  decoder(caller.id);
  if (!decoder.done() || !message.info) return false;
  if (scope_.stopping()) return true;
  const auto stop_forwarding = [caller, nonce = message.info->boot_nonce](Router* router) {
    return router->stop_forwarding_to(caller.node, nonce);
  };
  scope_.spawn(sum_over_routers(stop_forwarding), [this, caller](uint64_t awaited_writes) {
    const std::string body = encode_fields(kPlainFields, awaited_writes);
    shared_->rpc->reply(caller, MessageType::departure_reply, body);
  });
  return true;
}

}  // namespace grey::kv
