// Records cluster events and serves the document "cluster/events". It sends no messages, so it
// needs no quorum and its cost does not grow with the cluster.
#ifndef GREY_SERVICE_KV_EVENTS_EVENT_RECORDER_H_
#define GREY_SERVICE_KV_EVENTS_EVENT_RECORDER_H_

#include <memory>
#include <string>

#include "admin/document_table.h"
#include "events/event_log.h"
#include "events/node_events.h"
#include "events/replica_events.h"
#include "request/router_shared.h"
#include "runtime/component.h"

namespace grey::kv {

// On loop 0.
class EventRecorder final : public JobComponent, private PeerObserver {
 public:
  explicit EventRecorder(RouterShared* shared);

  void add_documents(DocumentTable* documents);
  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void set_expelled(const std::string& /*why*/) override { scope_.stop(); }
  void stop(Stopped stopped) override;

 private:
  void on_peer_up(const PeerInfo* info) noexcept override { nodes_.link_up(*info, now_ms()); }
  void on_peer_down(uint32_t number, PeerDown reason) noexcept override {
    nodes_.link_down(number, reason, now_ms());
  }
  void on_self(uint32_t /*number*/) noexcept override {}
  Async<> sample_replicas();
  uint64_t now_ms() const { return host_->clock()->wall_ms(); }

  RouterShared* const shared_;
  Host* const host_;
  const uint64_t started_ms_;
  std::string node_id_;
  std::shared_ptr<const Topology> topology_;
  EventLog log_;
  NodeEvents nodes_{&log_};
  ReplicaEvents replicas_{&log_};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_EVENTS_EVENT_RECORDER_H_
