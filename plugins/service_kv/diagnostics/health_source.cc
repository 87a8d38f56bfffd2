#include "diagnostics/health_source.h"

#include <utility>

#include "grey/peer_directory.h"
#include "request/router.h"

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
    : shared_(shared),
      host_(shared->host),
      loop_(host_->loop(0)),
      membership_(membership),
      last_backup_(last_backup),
      inspection_(query_interface<HostInspection>(host_)),
      syncs_(loop_->now_ns()),
      lookups_(host_, [this] { finish_if_complete(); }),
      mark_timer_(Ref<Timer>::adopt(loop_->make_timer(&mark_task_))),
      limit_timer_(Ref<Timer>::adopt(loop_->make_timer(&limit_task_))) {
  mark_timer_->arm(loop_->now_ns() + SyncWindow::kMarkIntervalNs);
}

void HealthSource::mark_syncs() {
  syncs_.mark(loop_->now_ns(), sample_metrics(host_->metrics_hub()).syncs);
  mark_timer_->arm(loop_->now_ns() + SyncWindow::kMarkIntervalNs);
}

void HealthSource::collect(Collected done) {
  std::vector<std::string> addresses;
  if (topology_) {
    for (const Member* member : topology_->members) addresses.push_back(member->raft_address);
  }
  lookups_.look_up(addresses);
  count_files();
  done_ = std::move(done);
  limit_timer_->arm(loop_->now_ns() + kHealthLimitNs);
  finish_if_complete();
}

// A hung disk can occupy all workers, so at most one count is queued.
void HealthSource::count_files() {
  open_files_ = 0;
  if (!inspection_ || counting_files_) return;
  counting_files_ = submit(host_->workers(), [this] {
    uint64_t count = 0;
    if (!inspection_->count_open_files(&count).ok()) count = 0;
    post(loop_, [this, count] { files_counted(count); });
  });
}

void HealthSource::files_counted(uint64_t count) {
  counting_files_ = false;
  open_files_ = count;
  if (stopped_) return std::exchange(stopped_, nullptr)();
  finish_if_complete();
}

void HealthSource::finish_if_complete() {
  if (done_ && !counting_files_ && !lookups_.in_flight()) finish();
}

void HealthSource::finish() {
  limit_timer_->cancel();
  MetricSample sample = sample_metrics(host_->metrics_hub());
  NodeFacts facts;
  HealthFacts& health = facts.health;
  health = std::move(sample.health);
  health.syncs = syncs_.recent(loop_->now_ns(), sample.syncs);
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
  std::exchange(done_, nullptr)(std::move(facts));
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

void HealthSource::stop(Stopped stopped) {
  done_ = nullptr;
  mark_timer_ = {};
  limit_timer_ = {};
  if (!counting_files_) return stopped();
  stopped_ = std::move(stopped);
}

}  // namespace grey::kv
