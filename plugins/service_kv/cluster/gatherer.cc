#include "cluster/gatherer.h"

#include <algorithm>

#include "cluster/findings.h"
#include "cluster/replica_problems.h"
#include "cluster/settings_notices.h"
#include "cluster/usage_survey.h"
#include "grey/peer_directory.h"
#include "grey/peers.h"

namespace grey::kv {
namespace {

constexpr uint64_t kLimitNs = 600'000'000;

class HealthVisitor final : public MemberVisitor {
 public:
  void member(const grey::MemberState* member) noexcept override {
    health[member->node_id] = member->health;
  }
  std::map<std::string, MemberHealth> health;
};

}  // namespace

Gatherer::Gatherer(RouterShared* shared, ClusterSettings yaml, const Genesis* genesis,
                   Membership* membership, UsageSurvey* usage)
    : shared_(shared),
      host_(shared->host),
      yaml_(std::move(yaml)),
      genesis_(genesis),
      membership_(membership),
      usage_(usage),
      sizes_(shared->storage),
      timer_(Ref<Timer>::adopt(host_->loop(0)->make_timer(this))) {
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

void Gatherer::gather(Gathered done) {
  waiting_.push_back(std::move(done));
  if (running_) return;
  running_ = true;
  begin();
}

void Gatherer::gather_anew(Gathered done) {
  if (!running_) return gather(std::move(done));
  next_.push_back(std::move(done));
}

void Gatherer::gather_with_usage(Gathered done) {
  gather(
      [this, done = std::move(done)](const ClusterView& view) { usage_->add_usage(view, done); });
}

void Gatherer::gather_locally(Gathered done) {
  // Taken first, so that the report is about the same topology.
  ClusterView view = empty_view();
  view.as_of_ms = host_->clock()->wall_ms();
  const uint64_t now_ns = host_->loop(0)->now_ns();
  if (!waiting_locally_.empty() && now_ns > local_deadline_ns_) {
    view.waiting_for = "an event loop of this node does not respond";
    return done(view);
  }
  waiting_locally_.push_back(std::move(done));
  if (waiting_locally_.size() > 1) return;
  local_deadline_ns_ = now_ns + kLimitNs;
  collect([this, view = std::move(view)](NodeReport report) mutable {
    view.reports.emplace(report.number, std::move(report));
    for (const Gathered& waiter : std::exchange(waiting_locally_, {})) waiter(view);
  });
}

ClusterView Gatherer::empty_view() const {
  ClusterView view;
  // Of a cluster to which this node does not belong it would only tell what it cannot see.
  if (expelled_.empty()) view.topology = topology_;
  view.shards = topology_ ? topology_->shards() : yaml_.shards;
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host_->identity(&identity);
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

void Gatherer::begin() {
  const uint64_t deadline_ns = host_->loop(0)->now_ns() + kLimitNs;
  view_ = empty_view();
  missing_ = 1;
  if (view_.topology) {
    view_.notices = settings_notices(host_->config(), *topology_->control);
    for (const Member* member : topology_->members) {
      if (member->number != topology_->own_number) ask(member->number, deadline_ns);
    }
  }
  timer_->arm(deadline_ns);
  collect([this, round = ++round_](NodeReport report) {
    if (running_ && round == round_) arrived(std::move(report));
  });
}

void Gatherer::ask(uint32_t node, uint64_t deadline_ns) {
  const auto replied = [this, node](ByteView reply) {
    NodeReport report;
    const auto order = [](const GroupReport& a, const GroupReport& b) { return a.group < b.group; };
    const bool valid = decode_report(view_of(text_of(reply).substr(kRpcHeadBytes)), &report) &&
                       (report.number == node || report.number == 0) &&
                       std::is_sorted(report.groups.begin(), report.groups.end(), order);
    // A node that is still starting reports no number, and counts as not responding.
    if (valid) report.number == 0 ? one_less() : arrived(std::move(report));
    return valid;
  };
  PeerRpc::Call call =
      shared_->rpc->call({node, MessageType::report_reply, deadline_ns,
                          [](uint64_t id) { return rpc_head(MessageType::report_request, id); },
                          replied, [this](RpcFailure) { one_less(); }});
  if (!call) return;
  calls_.push_back(std::move(call));
  ++missing_;
}

// This node's own report, from all loops.
void Gatherer::collect(Collected done) {
  struct Gathering {
    NodeReport report;
    uint32_t missing;
    Collected done;
  };
  auto gathering = std::make_shared<Gathering>();
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host_->identity(&identity);
  gathering->report.number = topology_ ? topology_->own_number : 0;
  gathering->report.version = identity.version;
  gathering->report.notices = notices_of(host_);
  fill_facts(&gathering->report);
  gathering->missing = host_->loop_count();
  gathering->done = std::move(done);
  for (uint32_t i = 0; i < host_->loop_count(); ++i) {
    Router* router = shared_->routers[i].get();
    post(host_->loop(i), [this, router, gathering] {
      std::vector<GroupReport> groups;
      router->collect(&groups);
      for (GroupReport& group : groups) add_problem_ids(router->replica(group.group), &group);
      post(host_->loop(0), [this, gathering, groups = std::move(groups)]() mutable {
        std::vector<GroupReport>& all = gathering->report.groups;
        std::move(groups.begin(), groups.end(), std::back_inserter(all));
        if (--gathering->missing != 0) return;
        std::sort(all.begin(), all.end(),
                  [](const GroupReport& a, const GroupReport& b) { return a.group < b.group; });
        sizes_.fill(&all, host_->loop(0)->now_ns());
        gathering->done(std::move(gathering->report));
      });
    });
  }
}

void Gatherer::fill_facts(NodeReport* report) {
  if (!topology_) return;
  if (rules_unconfirmed()) {
    report->notices.insert(report->notices.begin(),
                           NodeNotice{NoticeKind::problem, kRulesUnconfirmedTopic,
                                      "cannot confirm the access rules with the control group, so "
                                      "writes and linearizable reads are refused"});
  }
  Identity own{};
  own.struct_size = sizeof(own);
  host_->identity(&own);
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
  rpc->listen(MessageType::report_request,
              [this](const PeerMessage& message) { return on_request(message); });
}

bool Gatherer::on_request(const PeerMessage& message) {
  WireReader reader(message.bytes);
  reader.raw(1);
  if (reader.number<uint8_t>() != kMessageVersion) return false;
  const auto id = reader.number<uint64_t>();
  const bool wants_usage = reader.remaining() != 0;
  if (wants_usage && reader.number<uint8_t>() != kUsageRequestTail) return false;
  if (!reader.done()) return false;
  if (stopped_) return true;
  if (wants_usage) {
    usage_->serve(message.from, id);
    return true;
  }
  collect([this, from = message.from, id](const NodeReport& report) {
    std::vector<uint8_t> body;
    encode_report(report, &body);
    shared_->rpc->send(from,
                       rpc_head(MessageType::report_reply, id).append(body.begin(), body.end()));
  });
  return true;
}

void Gatherer::arrived(NodeReport report) {
  const uint32_t number = report.number;
  view_.reports.emplace(number, std::move(report));
  one_less();
}

void Gatherer::one_less() {
  if (--missing_ == 0) finish();
}

void Gatherer::finish() {
  if (!running_) return;
  timer_->cancel();
  calls_.clear();
  running_ = false;
  view_.as_of_ms = host_->clock()->wall_ms();
  fill_members();
  view_.problems = find_problems(view_);
  if (view_.topology && add_quotas_) add_quotas_(&view_.problems);
  history_.stamp(&view_.problems, view_.as_of_ms);
  std::vector<Gathered> waiting;
  waiting.swap(waiting_);
  for (const Gathered& done : waiting) done(view_);
  // Where it has been stopped nobody is asked any more.
  for (Gathered& done : std::exchange(next_, {})) stopped_ ? done(view_) : gather(std::move(done));
}

void Gatherer::fill_members() {
  if (!view_.topology) return;
  HealthVisitor health;
  if (membership_) membership_->visit(&health);
  Identity own{};
  own.struct_size = sizeof(own);
  host_->identity(&own);
  for (const Member* member : topology_->members) {
    MemberView& out = view_.members[member->number];
    const bool self = member->number == topology_->own_number;
    out.linked = self || shared_->routers[0]->linked_to(member->number);
    if (const auto found = health.health.find(member->node_id); found != health.health.end()) {
      out.health = found->second;
    }
    if (!view_.reports.contains(member->number)) {
      out.down_since_ms = history_.down_since_ms(member->number, view_.as_of_ms);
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
  stopped_ = true;
  host_->peers()->remove_observer(host_->loop(0), this);
  finish();
  timer_ = {};
  stopped();
}

}  // namespace grey::kv
