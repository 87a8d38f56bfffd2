#include "cluster/gatherer.h"

#include <algorithm>

#include "cluster/findings.h"
#include "cluster/member_encryption.h"
#include "cluster/replica_problems.h"
#include "cluster/settings_notices.h"
#include "cluster/stop_safety.h"
#include "cluster/usage_estimator.h"
#include "grey/glue/blocked_loop.h"
#include "grey/peer_directory.h"
#include "grey/peers.h"
#include "layout/short_revisions.h"
#include "runtime/loops.h"
#include "runtime/own_identity.h"

namespace grey::kv {
namespace {

constexpr uint64_t kLimitNs = 600'000'000;
constexpr uint64_t kUsageReplyNs = 300'000'000;

class HealthVisitor final : public MemberVisitor {
 public:
  void member(const grey::MemberState* member) noexcept override {
    health[member->node_id] = member->health;
  }
  std::map<std::string, MemberHealth> health;
};

std::optional<NodeNotice> blocked_loop_notice(const NodeReport& report) {
  for (const NodeNotice& notice : report.notices) {
    if (notice.topic == kBlockedLoopTopic || notice.topic == kLoopDiskWaitTopic) return notice;
  }
  return std::nullopt;
}

// A node that is starting or has a blocked loop reports no number, and counts as not responding.
// A report without some replicas could be mistaken for one of a node that has lost them.
bool leads_below_floor(ShardReplica* replica) {
  if (!replica || !replica->machine() || !replica->leads() || !replica->owns_slots()) return false;
  const KvMachine& machine = *replica->machine();
  return machine.txns().known() && machine.position() != 0 && machine.position() < kLowestFloor;
}

void add_report(uint32_t node, NodeReport report, ClusterView* view) {
  if (report.number != 0) {
    view->reports.emplace(node, std::move(report));
  } else if (const auto notice = blocked_loop_notice(report)) {
    view->blocked.emplace(node, *notice);
  }
}

}  // namespace

Gatherer::Gatherer(RouterShared* shared, ClusterSettings yaml, const Genesis* genesis,
                   Membership* membership, UsageEstimator* usage)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      host_(shared->host),
      yaml_(std::move(yaml)),
      genesis_(genesis),
      membership_(membership),
      usage_(usage),
      sizes_(shared->storage) {
  host_->peers()->add_observer(host_->loop(0), this);
}

void Gatherer::on_peer_down(uint32_t number, PeerDown /*reason*/) noexcept {
  if (!topology_ || topology_->control->member(number)) {
    history_.link_lost(number, host_->clock()->wall_ms());
  }
}

// A joining node is not expected to have the rules yet.
bool Gatherer::rules_unconfirmed() const {
  if (!topology_ || !topology_->knows_placement() || !expelled_.empty()) return false;
  const Member* own = topology_->control->member(topology_->own_number);
  return own && own->state != MemberPhase::joining && unconfirmed_ && unconfirmed_();
}

// A second round of requests, because only a node's report shows whether it understands them.
Async<Gatherer::View> Gatherer::gather_with_usage() {
  const View gathered = co_await gather();
  if (!gathered->topology) co_return gathered;
  const auto view = std::make_shared<ClusterView>(*gathered);
  std::vector<uint32_t> nodes;
  for (const auto& [node, report] : view->reports) {
    if (report.highest_level >= kUsageLevel) nodes.push_back(node);
  }
  const auto accept = [&view](uint32_t node, ByteView reply) {
    NodeUsage usage;
    if (!decode_usage(rpc_body(reply), &usage)) return false;
    view->usage[node] = std::move(usage);
    return true;
  };
  const auto request = rpc_head(MessageType::report_request) + static_cast<char>(kUsageRequestTail);
  co_await shared_->rpc->ask_members(&scope_, nodes, request, scope_.now_ns() + kUsageReplyNs,
                                     accept);
  co_return view;
}

Async<Gatherer::View> Gatherer::gather_locally() {
  const bool is_stuck = local_rounds_.running() && scope_.now_ns() > local_deadline_ns_;
  if (!is_stuck) co_return co_await local_rounds_.current();
  const auto view = std::make_shared<ClusterView>(empty_view());
  view->waiting_for = "an event loop of this node does not respond";
  co_return view;
}

Async<ClusterView> Gatherer::ask_self() {
  local_deadline_ns_ = scope_.now_ns() + kLimitNs;
  // Taken first, so that the report is about the same topology.
  ClusterView view = empty_view();
  NodeReport report = co_await collect();
  if (const auto notice = blocked_loop_notice(report)) view.waiting_for = notice->text;
  view.reports.emplace(report.number, std::move(report));
  co_return view;
}

ClusterView Gatherer::empty_view() const {
  ClusterView view;
  view.as_of_ms = host_->clock()->wall_ms();
  // Of a cluster to which this node does not belong it would only tell what it cannot see.
  if (expelled_.empty()) view.topology = topology_;
  view.shards = topology_ ? topology_->shards() : yaml_.shards;
  const Identity identity = own_identity(host_);
  view.version = identity.version;
  view.node_id = identity.node_id;
  view.rules_unconfirmed = rules_unconfirmed();
  if (draining_) {
    view.waiting_code = ProblemCode::stopping;
    view.waiting_for = "this node is shutting down";
  } else if (!expelled_.empty()) {
    view.waiting_code = ProblemCode::removed;
    view.waiting_for = expelled_;
  } else if (!genesis_->problem().empty()) {
    view.waiting_code = genesis_->needs_operator() ? ProblemCode::bootstrap_blocked
                                                   : ProblemCode::bootstrap_waiting;
    view.waiting_for = genesis_->problem();
  } else if (!topology_) {
    view.waiting_for = "this node is opening its replicas";
  }
  return view;
}

Async<ClusterView> Gatherer::ask_all() {
  const uint64_t deadline_ns = scope_.now_ns() + kLimitNs;
  ClusterView view = empty_view();
  std::vector<uint32_t> others;
  if (view.topology) {
    view.notices = settings_notices(host_->config(), *topology_->control);
    for (const Member* member : topology_->members) {
      if (member->number != topology_->own_number) others.push_back(member->number);
    }
  }
  const auto accept = [&view](uint32_t node, ByteView reply) {
    NodeReport report;
    const bool valid = decode_report(rpc_body(reply), &report) &&
                       (report.number == node || report.number == 0) &&
                       std::ranges::is_sorted(report.groups, {}, &GroupReport::group);
    if (valid) add_report(node, std::move(report), &view);
    return valid;
  };
  Async<> replies = shared_->rpc->ask_members(
      &scope_, others, rpc_head(MessageType::report_request), deadline_ns, accept);
  std::optional<NodeReport> own = co_await scope_.with_deadline(collect(), deadline_ns);
  if (own && blocked_loop_notice(*own)) {
    add_report(topology_ ? topology_->own_number : 0, std::move(*own), &view);
  } else if (own) {
    view.reports.emplace(own->number, std::move(*own));
  }
  co_await replies;

  view.as_of_ms = host_->clock()->wall_ms();
  fill_members(&view);
  view.problems = find_problems(view);
  if (view.topology && add_quotas_) add_quotas_(&view.problems);
  history_.stamp(&view.problems, view.as_of_ms);
  sort_worst_first(&view.problems);
  add_stop_warnings(&view);
  co_return view;
}

// This node's own report, from all loops.
Async<NodeReport> Gatherer::collect() {
  const Identity identity = own_identity(host_);
  NodeReport report;
  report.number = topology_ ? topology_->own_number : 0;
  report.version = identity.version;
  report.notices = notices_of(host_);
  if (blocked_loop_notice(report)) {
    report.number = 0;
    co_return report;
  }
  if (scope_.stopping()) co_return report;
  fill_facts(&report);
  const auto groups_of = [this](uint32_t loop) {
    Router* router = shared_->routers[loop].get();
    std::vector<GroupReport> groups;
    router->collect(&groups);
    for (GroupReport& group : groups) {
      ShardReplica* replica = router->replica(group.group);
      add_problem_ids(replica, &group);
      group.is_below_floor = group.group != kControlGroup && leads_below_floor(replica);
    }
    return groups;
  };
  auto by_loop = co_await ask_every_loop(scope_.loop(), host_, groups_of);
  for (auto& groups : by_loop) std::ranges::move(groups, std::back_inserter(report.groups));
  std::ranges::sort(report.groups, {}, &GroupReport::group);
  sizes_.fill(&report.groups, scope_.now_ns());
  report.leads_shard_below_floor = topology_ && !has_short_revisions(*topology_->control) &&
                                   std::ranges::any_of(report.groups, &GroupReport::is_below_floor);
  co_return report;
}

void Gatherer::fill_facts(NodeReport* report) {
  if (!topology_) return;
  if (rules_unconfirmed()) {
    report->notices.insert(report->notices.begin(),
                           NodeNotice{NoticeKind::problem, kRulesUnconfirmedTopic,
                                      "cannot confirm the access rules with the control group, so "
                                      "writes and linearizable reads are refused"});
  }
  const Identity own = own_identity(host_);
  report->level = own.level;
  report->highest_level = own.highest_level;
  if (shared_->membership_keys) {
    report->gossip_generation = topology_->control->gossip.generation;
  }
  report->api_address = own.api_address;
  report->gossip_address = own.gossip_address;
  const char* zone = host_->config()->text("node.zone");
  report->zone = zone ? zone : "";
  report->control_revision = topology_->control->revision;
  // 0 where it cannot be told.
  if (host_->files()->free_bytes(&report->disk_free).ok()) {
    report->disk_free = std::max<uint64_t>(report->disk_free, 1);
  }
  StorageStatistics statistics{};
  statistics.struct_size = sizeof(statistics);
  shared_->storage->statistics(&statistics);
  report->disk_used = statistics.used_bytes;
  const auto directory = query_interface<PeerDirectory>(host_->peers());
  const auto routes = query_interface<PeerRoutes>(host_->peers());
  for (const Member* member : topology_->members) {
    if (!shared_->routers[0]->linked_to(member->number)) continue;
    report->linked.push_back(member->number);
    if (routes && routes->is_relayed(member->number)) continue;
    char address[sizeof(own.raft_address)];
    const bool known = directory && directory->address(member->number, address, sizeof(address));
    if (known && member->raft_address != address)
      report->moved.emplace_back(member->number, address);
  }
}

void Gatherer::listen(PeerRpc* rpc) {
  rpc->serve(MessageType::report_request, std::bind_front(&Gatherer::on_request, this));
}

bool Gatherer::on_request(PeerCaller caller, ByteView body) {
  const bool wants_usage = body.size == 1 && body.data[0] == kUsageRequestTail;
  if (wants_usage) {
    scope_.spawn(usage_->estimate(), [this, caller](const NodeUsage& usage) {
      shared_->rpc->reply(caller, MessageType::report_reply, encode_usage(usage));
    });
    return true;
  }
  if (body.size != 0) return false;
  scope_.spawn(collect(), [this, caller](const NodeReport& report) {
    std::vector<uint8_t> bytes;
    encode_report(report, &bytes);
    shared_->rpc->reply(caller, MessageType::report_reply, {bytes.begin(), bytes.end()});
  });
  return true;
}

void Gatherer::fill_members(ClusterView* view) {
  if (!view->topology) return;
  // Followers notice within two election timeouts, or when the link has been silent for three.
  const uint64_t failure_noticed_ms =
      4 * host_->config()->duration_ns("consensus.election_timeout", 1'000'000'000) / 1'000'000 +
      1'000;
  HealthVisitor health;
  if (membership_) membership_->visit(&health);
  view->plaintext_members =
      member_encryption(host_, *view->topology->control, topology_->own_number).exposing();
  const Identity own = own_identity(host_);
  for (const Member* member : view->topology->members) {
    MemberView& out = view->members[member->number];
    const bool self = member->number == topology_->own_number;
    out.linked = self || shared_->routers[0]->linked_to(member->number);
    if (const auto found = health.health.find(member->node_id); found != health.health.end()) {
      out.health = found->second;
    }
    if (!view->reports.contains(member->number)) {
      out.down_since_ms = history_.down_since_ms(member->number, view->as_of_ms);
      out.may_still_lead = view->blocked.contains(member->number) ||
                           view->as_of_ms >= out.down_since_ms + failure_noticed_ms;
    }
    out.api_address = member->api_address;
    PeerInfo info{};
    info.struct_size = sizeof(info);
    if (!self && host_->peers()->info(member->number, &info)) {
      out.api_address = info.api_address;
      out.version = info.version;
    }
    if (self) {
      out.api_address = own.api_address;
      out.version = own.version;
    }
  }
}

void Gatherer::stop(Stopped stopped) {
  host_->peers()->remove_observer(host_->loop(0), this);
  scope_.close(std::move(stopped));
}

}  // namespace grey::kv
