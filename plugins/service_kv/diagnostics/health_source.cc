#include "diagnostics/health_source.h"

#include <utility>

#include "grey/peer_directory.h"
#include "request/router.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

constexpr uint64_t kHealthLimitNs = 300'000'000;

struct GossipStates final : MemberVisitor {
  void member(const MemberState* member) noexcept override {
    by_node_id[member->node_id] = member->health;
  }
  std::map<std::string, MemberHealth> by_node_id;
};

struct SettingCollector final : SettingVisitor {
  void setting(const char* key, const char* value) noexcept override { by_key[key] = value; }
  std::map<std::string, std::string> by_key;
};

}  // namespace

HealthSource::HealthSource(RouterShared* shared, Membership* membership,
                           const LastBackup* last_backup)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      host_(shared->host),
      membership_(membership),
      last_backup_(last_backup),
      inspection_(query_interface<HostInspection>(host_)),
      limits_(host_->meter()),
      syncs_(scope_.now_ns()),
      lookups_(host_, [this] { progressed_.notify(); }) {
  scope_.every(SyncWindow::kMarkIntervalNs, [this] {
    update_limits();
    syncs_.mark(scope_.now_ns(), sample_metrics(host_->metrics_hub()).syncs);
  });
}

void HealthSource::update_limits() const {
  if (topology_) limits_.update(*topology_->control, host_->clock()->wall_ms());
}

// A hung disk can occupy all workers, so at most one count is queued.
Async<> HealthSource::count_files() {
  open_files_ = 0;
  if (!inspection_ || std::exchange(counting_files_, true)) co_return;
  uint64_t count = 0;
  const auto work = [&] {
    if (!inspection_->count_open_files(&count).ok()) count = 0;
  };
  co_await on_worker(scope_.loop(), host_->workers(), work);
  counting_files_ = false;
  open_files_ = count;
  progressed_.notify();
}

Async<NodeFacts> HealthSource::collect() {
  std::vector<std::string> addresses;
  if (topology_) {
    for (const Member* member : topology_->members) addresses.push_back(member->raft_address);
  }
  lookups_.look_up(addresses);
  scope_.spawn(count_files());
  const auto is_complete = [this] { return !counting_files_ && !lookups_.in_flight(); };
  co_await scope_.wait_until(&progressed_, is_complete, scope_.now_ns() + kHealthLimitNs);
  if (scope_.stopping()) co_return NodeFacts();

  update_limits();
  MetricSample sample = sample_metrics(host_->metrics_hub());
  NodeFacts facts;
  HealthFacts& health = facts.health;
  health = std::move(sample.health);
  health.syncs = syncs_.recent(scope_.now_ns(), sample.syncs);
  health.last_backup_ms = last_backup_->unix_ms();
  health.open_files = open_files_;
  health.plugins_json = host_->plugins_json();
  if (inspection_) {
    SettingCollector settings;
    inspection_->visit_settings(&settings);
    health.config = std::move(settings.by_key);
    health.file_limit = inspection_->file_limit();
  }
  if (topology_) add_members(&health);
  co_return facts;
}

void HealthSource::add_members(HealthFacts* health) const {
  GossipStates gossip;
  if (membership_) membership_->visit(&gossip);
  const auto routes = query_interface<PeerRoutes>(host_->peers());
  for (const Member* member : topology_->members) {
    if (auto lookup = lookups_.result(member->raft_address)) {
      health->lookups.emplace(member->number, std::move(*lookup));
    }
    if (member->number == topology_->own_number) continue;
    LinkFacts& link = health->links[member->number];
    if (shared_->routers[0]->linked_to(member->number)) {
      const bool relayed = routes && routes->is_relayed(member->number);
      link.state = relayed ? LinkState::relayed : LinkState::direct;
    }
    const auto state = gossip.by_node_id.find(member->node_id);
    if (state != gossip.by_node_id.end()) link.gossip = state->second;
  }
}

}  // namespace grey::kv
