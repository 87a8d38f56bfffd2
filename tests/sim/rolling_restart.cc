#include "rolling_restart.h"

#include <boost/json.hpp>
#include <memory>

namespace grey::sim {
namespace {

constexpr uint32_t kRestarts = 12;

constexpr uint64_t kWriteWhileStoppingNs = 200 * testkit::kMicrosecondNs;
constexpr uint64_t kWriteOtherwiseNs = 20 * testkit::kMillisecondNs;
constexpr uint64_t kWrittenKeys = 1000;
constexpr uint64_t kMaxLoopStallMs = 40;
constexpr uint64_t kMaxDowntimeMs = 1000;
constexpr uint64_t kGoalLimitNs = 60 * testkit::kSecondNs;
// Raft returns leaderships to a node about three seconds after it has caught up.
constexpr uint64_t kRebalanceFromMs = 2700;
constexpr uint64_t kRebalanceSpanMs = 500;

}  // namespace

RollingRestart::RollingRestart(SimCluster* cluster)
    : cluster_(cluster),
      random_(cluster->world().random().branch()),
      max_stall_ns_((1 + random_.below(kMaxLoopStallMs)) * testkit::kMillisecondNs) {}

std::string RollingRestart::run() {
  await("the cluster has its feature level", [this] { return has_highest_level(); });
  write();
  stall_a_loop();
  for (uint32_t i = 0; i < kRestarts && cluster_->verdict().empty(); ++i) {
    restart(1 + static_cast<uint32_t>(random_.below(cluster_->size())));
    if (random_.chance(50)) advance_ms(kRebalanceFromMs + random_.below(kRebalanceSpanMs));
  }
  is_over_ = true;
  await("all writes are answered", [this] { return in_flight_ == 0; });
  return cluster_->verdict();
}

void RollingRestart::restart(uint32_t number) {
  testkit::SimNode& node = cluster_->node(number);
  cluster_->trace(node.name() + " is restarted gracefully");
  restarting_ = number;
  is_stopping_ = true;
  cluster_->hold_down(number, true);
  cluster_->restart_orderly(number);
  await(node.name() + " stops", [&node] { return !node.process(); });
  is_stopping_ = false;
  advance_ms(random_.below(kMaxDowntimeMs));
  cluster_->hold_down(number, false);
  cluster_->start(number);
  await("the cluster is healthy", [this] { return is_healthy(); });
  restarting_ = 0;
}

bool RollingRestart::has_highest_level() {
  const kv::ClusterWish& cluster = cluster_->members_judge().state().cluster;
  return cluster.level == cluster_->node(1).identity().highest_level && is_healthy();
}

// As an operator checks it before the next restart.
bool RollingRestart::is_healthy() {
  for (uint32_t number = 1; number <= cluster_->size(); ++number) {
    SimDaemon* daemon = cluster_->daemon(number);
    if (!daemon || !daemon->serving()) return false;
    const auto status = std::make_shared<std::string>();
    daemon->document("cluster/status",
                     [status](uint32_t, const std::string& body) { *status = body; });
    await("the status is answered", [&status] { return !status->empty(); });
    if (status->empty() || boost::json::parse(*status).at("state") != "healthy") return false;
  }
  return true;
}

void RollingRestart::write() {
  if (is_over_) return;
  const uint64_t delay_ns = is_stopping_ ? kWriteWhileStoppingNs : kWriteOtherwiseNs;
  cluster_->world().after(delay_ns, nullptr, [this] { write(); });
  const uint32_t number = 1 + static_cast<uint32_t>(random_.below(cluster_->size()));
  if (number == restarting_) return;
  ClientRequest request;
  request.kind = OpKind::put;
  request.key = "rolling/" + std::to_string(random_.below(kWrittenKeys));
  request.value = ++writes_;
  ++in_flight_;
  const auto answered = [this, number, key = request.key](const ClientAnswer& answer) {
    --in_flight_;
    const bool is_refused = answer.kind == ClientAnswer::Kind::not_done;
    if (answer.kind == ClientAnswer::Kind::done || (is_refused && number == restarting_)) return;
    const std::string violation = "a graceful restart failed a write of " + key + " through " +
                                  cluster_->node(number).name() + ": " + answer.message;
    cluster_->trace(violation);
    cluster_->fail(violation);
  };
  cluster_->daemon(number)->serve(request, answered);
}

void RollingRestart::stall_a_loop() {
  if (is_over_) return;
  cluster_->world().after(random_.below(max_stall_ns_), nullptr, [this] { stall_a_loop(); });
  SimDaemon* daemon = cluster_->daemon(1 + static_cast<uint32_t>(random_.below(cluster_->size())));
  if (!daemon) return;
  testkit::SimProcess* process = daemon->process();
  process->loop(static_cast<uint32_t>(random_.below(process->loop_count())))
      ->stall_until(cluster_->world().now_ns() + random_.below(max_stall_ns_));
}

void RollingRestart::advance_ms(uint64_t duration_ms) {
  cluster_->world().run_until(cluster_->world().now_ns() + duration_ms * testkit::kMillisecondNs);
}

void RollingRestart::await(const std::string& goal, const std::function<bool()>& is_reached) {
  const uint64_t limit_ns = cluster_->world().now_ns() + kGoalLimitNs;
  while (!is_reached()) {
    if (cluster_->world().now_ns() >= limit_ns) return cluster_->fail("not live: " + goal);
    advance_ms(1);
  }
}

}  // namespace grey::sim
