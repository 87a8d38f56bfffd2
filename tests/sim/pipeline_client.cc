#include "pipeline_client.h"

namespace grey::sim {
namespace {

constexpr size_t kPipelineLength = 8;
constexpr uint64_t kLongGapUs = 1'200'000;  // lets a leader change fall between two requests
constexpr uint64_t kBurstGapUs = 3'000;
constexpr uint32_t kBurstConnections = 4;

PipelinedRequest::Outcome outcome_of(const ClientAnswer& response) {
  using Outcome = PipelinedRequest::Outcome;
  if (response.kind == ClientAnswer::Kind::done) return Outcome::acknowledged;
  return response.kind == ClientAnswer::Kind::not_done ? Outcome::rejected : Outcome::unknown;
}

}  // namespace

PipelineClient::PipelineClient(SimCluster* cluster)
    : cluster_(cluster), random_(cluster->world().random().branch()) {}

void PipelineClient::start() {
  if (stopped_) return;
  cluster_->after_ms(random_.below(1500), [this] { start(); });
  connect({0, kv::kSlots}, kLongGapUs);
}

void PipelineClient::burst(kv::SlotRange slots) {
  for (uint32_t i = 0; i < kBurstConnections; ++i) connect(slots, kBurstGapUs);
}

void PipelineClient::connect(kv::SlotRange slots, uint64_t longest_gap_us) {
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  if (!daemon) return;
  const auto loop = static_cast<uint32_t>(random_.below(daemon->process()->loop_count()));
  std::string key;
  while (key.empty() || !slots.contains(kv::slot_of(view_of(key)))) {
    key = "pipeline-" + std::to_string(++connections_);
  }
  send(std::make_shared<Connection>(Connection{daemon, loop, key, {}, longest_gap_us}));
}

void PipelineClient::send(const std::shared_ptr<Connection>& connection) {
  if (stopped_ || !connection->daemon->process()->alive()) return;
  const size_t position = connection->requests.size() + 1;
  ClientRequest request;
  request.kind = position == kPipelineLength || random_.chance(15) ? OpKind::get : OpKind::put;
  request.key = connection->key;
  request.value = position;
  request.pipeline_loop = connection->loop;
  connection->requests.push_back({.kind = request.kind});
  connection->daemon->serve(request, [this, connection, position](const ClientAnswer& response) {
    PipelinedRequest& sent = connection->requests[position - 1];
    sent = {sent.kind, outcome_of(response), response.value, response.revision};
    const std::string where =
        connection->key + " at " + connection->daemon->process()->node()->name();
    cluster_->trace("client: " + where + ": request " + std::to_string(position) + ", revision " +
                    std::to_string(response.revision));
    const std::string violation = check_pipeline_order(connection->requests);
    if (!violation.empty()) cluster_->fail("pipeline out of order: " + where + ": " + violation);
  });
  if (position == kPipelineLength) return;
  const uint64_t gap_us = random_.chance(40) ? 0 : random_.below(connection->longest_gap_us);
  cluster_->world().after(gap_us * testkit::kMicrosecondNs, nullptr,
                          [this, connection] { send(connection); });
}

}  // namespace grey::sim
