#include "events/event_recorder.h"

#include <boost/json.hpp>
#include <utility>

#include "cluster/time_text.h"
#include "events/control_events.h"
#include "request/router.h"
#include "runtime/loops.h"
#include "runtime/own_identity.h"

namespace grey::kv {
namespace {

constexpr uint64_t kEventSamplePeriodNs = 2'000'000'000;

// On the router's loop. A replica that is being moved away may never hear from a leader again.
void sample_leaders(Router* router, ReplicaSample* sample) {
  if (!router->serving()) return;
  const Topology& topology = *router->current_topology();
  for (const ShardReplica* replica : router->replicas()) {
    const uint32_t group = replica->group_number();
    if (!topology.map.is_live(group)) continue;
    if (!replica->group() || !topology.control->groups[group].on(topology.own_number)) continue;
    GroupStatus status{};
    status.struct_size = sizeof(status);
    replica->group()->status(&status);
    if (status.role != GroupRole::failed) sample->leaders.emplace(group, status.leader);
  }
}

}  // namespace

EventRecorder::EventRecorder(RouterShared* shared)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      host_(shared->host),
      started_ms_(now_ms()) {
  const Identity own = own_identity(host_);
  node_id_ = own.node_id;
  log_.add({started_ms_,
            "node_started",
            EventSeverity::info,
            node_id_ + " started with version " + own.version,
            {node_id_}});
  host_->peers()->add_observer(host_->loop(0), this);
}

void EventRecorder::add_documents(DocumentTable* documents) {
  const auto list = [this](const VerbRequest&, const DocumentSource::Respond& respond) {
    boost::json::object out;
    out["events"] = log_.json();
    out["node"] = node_id_;
    out["since"] = rfc3339_text(started_ms_);
    out["dropped"] = log_.dropped();
    out["as_of_ms"] = now_ms();
    respond({200, boost::json::serialize(out)});
  };
  documents->insert({"cluster/events", {KvPermission::cluster_read, list}});
}

void EventRecorder::set_topology(const std::shared_ptr<const Topology>& topology) {
  if (scope_.stopping()) return;
  const std::shared_ptr<const Topology> before = std::exchange(topology_, topology);
  if (!before) return scope_.spawn(sample_replicas());
  // Without a revision, the state is only the node's guess from its bootstrap record.
  if (before->control->revision != 0 && topology->control->revision > before->control->revision) {
    add_control_events(*before->control, *topology->control, now_ms(), &log_);
  }
}

Async<> EventRecorder::sample_replicas() {
  while (!scope_.stopping()) {
    ReplicaSample sample;
    for (const auto& router : shared_->routers) {
      const auto add_leaders = [&] { sample_leaders(router.get(), &sample); };
      co_await on_loop(scope_.loop(), router->own_loop(), add_leaders);
      if (scope_.stopping()) co_return;
    }
    sample.corrupt = shared_->corrupt->groups();
    sample.corrupt.merge(shared_->corrupt->groups(ReplicaMark::outvoted));
    nodes_.tick(*topology_->control);
    replicas_.add_sample(sample, *topology_, now_ms());
    co_await scope_.sleep(kEventSamplePeriodNs);
  }
}

void EventRecorder::stop(Stopped stopped) {
  host_->peers()->remove_observer(host_->loop(0), this);
  scope_.close(std::move(stopped));
}

}  // namespace grey::kv
