#include "ledger_client.h"

#include <algorithm>

#include "layout/slots.h"

namespace grey::sim {

LedgerClient::LedgerClient(SimCluster* cluster)
    : cluster_(cluster), random_(cluster->world().random().branch()) {
  cluster->observe_reuse([this](uint32_t group) { highest_revision_.erase(group); });
}

void LedgerClient::start() {
  if (stopped_) return;
  cluster_->after_ms(random_.below(600), [this] { start(); });
  if (random_.chance(15)) return audit();
  write();
}

void LedgerClient::write() {
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  if (!daemon) return;
  ClientRequest request;
  request.kind = OpKind::put;
  request.value = ++sent_;
  request.key = "ledger/" + std::to_string(sent_);
  const kv::ShardMap& map = cluster_->map();
  uint64_t earlier = 0;
  for (uint32_t group = map.group_of(view_of(request.key)); group != 0;
       group = map.parent_of(group)) {
    earlier = std::max(earlier, highest_revision_[group]);
  }
  daemon->serve(request, [this, earlier, key = request.key](const ClientAnswer& response) {
    if (response.kind != ClientAnswer::Kind::done) return;
    const uint32_t group = cluster_->map().group_of(view_of(key));
    const std::string text = key + " in group " + std::to_string(group) + " has revision " +
                             std::to_string(response.revision);
    cluster_->trace("client: " + text);
    if (response.revision <= earlier) {
      cluster_->fail("revision reused: " + text + " after " + std::to_string(earlier));
    }
    highest_revision_[group] = std::max(highest_revision_[group], response.revision);
    acknowledged_.push_back({key, group, {}, false});
    for (uint32_t machine = 1; machine <= cluster_->size(); ++machine) {
      acknowledged_.back().wall_ms.push_back(cluster_->node(machine).clock().wall_ms());
    }
  });
}

void LedgerClient::audit() {
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  if (!daemon) return;
  const size_t count = acknowledged_.size();
  daemon->list("ledger/", "ledger0", [this, daemon, count](const std::set<std::string>& keys) {
    ++completed_audits_;
    for (size_t i = 0; i < count; ++i) {
      const Write& write = acknowledged_[i];
      if (write.may_be_lost || keys.contains(write.key)) continue;
      return cluster_->fail("acknowledged write lost: a listing at " +
                            daemon->process()->node()->name() + " lacks " + write.key +
                            " of group " + std::to_string(write.group));
    }
  });
}

void LedgerClient::accept_loss(uint32_t group, uint32_t machine, uint64_t wall_ms,
                               bool since_split) {
  const kv::SlotRange slots = cluster_->members_judge().served_slots(group);
  for (Write& write : acknowledged_) {
    if (!slots.contains(kv::slot_of(view_of(write.key)))) continue;
    if (since_split && write.group < group) continue;
    if (write.wall_ms[machine - 1] >= wall_ms) write.may_be_lost = true;
  }
}

}  // namespace grey::sim
