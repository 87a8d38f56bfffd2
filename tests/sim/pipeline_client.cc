#include "pipeline_client.h"

namespace grey::sim {
namespace {

constexpr size_t kPipelineLength = 8;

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
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  if (!daemon) return;
  const auto loop = static_cast<uint32_t>(random_.below(daemon->process()->loop_count()));
  const std::string key = "pipeline-" + std::to_string(++connections_);
  send(std::make_shared<Connection>(Connection{daemon, loop, key, {}}));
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
  // The longer gaps let a leader change fall between two requests.
  cluster_->after_ms(random_.chance(40) ? 0 : random_.below(1200),
                     [this, connection] { send(connection); });
}

}  // namespace grey::sim
