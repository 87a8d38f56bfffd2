#include "partial_faults.h"

#include <utility>

#include "sim_variety.h"

namespace grey::sim {
namespace {

constexpr uint64_t kDetectionMs = 5000;  // what the product promises for a cut link
constexpr uint64_t kElectionsMs = 4000;  // more for several faults, which may split the votes
constexpr uint64_t kFaultMs = 12'000;
constexpr uint64_t kCheckedMs = 15'000;
constexpr uint64_t kLastResponseMs = 3000;
constexpr uint64_t kPauseMs = 60;
constexpr uint64_t kProbedKeys = 16;
constexpr uint64_t kSlowDiskFactor = 250;  // syncs then take 200 ms on average
constexpr uint64_t kSlowRequestNs = 50 * testkit::kMillisecondNs;

}  // namespace

uint64_t PartialFaults::start() {
  for (uint32_t machine = 1; machine <= cluster_->size(); ++machine) {
    const kv::Member* member = cluster_->member_at(machine);
    const bool active = member && member->state == kv::MemberPhase::active;
    if (active || !cluster_->members_change()) machines_.push_back(machine);
  }
  if (machines_.size() < 3) return 0;
  const uint64_t extra_ms = inject() > 1 ? kElectionsMs : 0;
  cluster_->after_ms(extra_ms + kDetectionMs, [this] {
    for (const uint32_t machine : machines_) request(machine, 0);
  });
  cluster_->after_ms(extra_ms + kFaultMs, [this] {
    cluster_->trace("partial faults end");
    cluster_->network().unblock_all();
    if (slow_machine_ != 0) cluster_->node(slow_machine_).disk().faults().slow_factor = 1;
    // Detection takes some of the first seconds, because the cluster was idle.
    if (limits_latency_ && slow_requests_ > requests_ / 10) {
      cluster_->fail("not live: one slow disk delays " + std::to_string(slow_requests_) + " of " +
                     std::to_string(requests_) + " requests");
    }
  });
  cluster_->after_ms(extra_ms + kCheckedMs, [this] { stopped_ = true; });
  cluster_->after_ms(extra_ms + kCheckedMs + kLastResponseMs - 1, [this] {
    for (const uint32_t machine : machines_) {
      if (finished_.contains(machine)) continue;
      cluster_->fail("not live: " + cluster_->node(machine).name() + " stopped responding");
    }
  });
  return (extra_ms + kCheckedMs + kLastResponseMs) * testkit::kMillisecondNs;
}

uint32_t PartialFaults::inject() {
  testkit::SimRandom random = cluster_->world().random().branch();
  for (size_t i = machines_.size(); i > 1; --i) {
    std::swap(machines_[i - 1], machines_[random.below(i)]);
  }
  std::string faults;
  uint32_t count = 0;
  // The last machine keeps all its links. The first always loses one.
  for (size_t one = 0; one + 1 < machines_.size(); ++one) {
    for (size_t other = 0; other < one; ++other) {
      if (one != 1 && !random.chance(30)) continue;
      cluster_->network().block(machines_[one], machines_[other]);
      if (random.chance(80)) cluster_->network().block(machines_[other], machines_[one]);
      faults += " " + std::to_string(machines_[one]) + "/" + std::to_string(machines_[other]);
      ++count;
    }
  }
  if (random.chance(60)) {
    slow_machine_ = machines_[random.below(machines_.size())];
    cluster_->node(slow_machine_).disk().faults().slow_factor = kSlowDiskFactor;
    faults += ", slow disk on node-" + std::to_string(slow_machine_);
    ++count;
    // An operator's settings can make every replica necessary.
    limits_latency_ = scenario_of(cluster_->options()) == Scenario::fixed;
  }
  cluster_->trace("partial faults: cut" + faults);
  return count;
}

// Even serials write a key, and odd ones read it back.
void PartialFaults::request(uint32_t machine, uint64_t serial) {
  SimDaemon* daemon = cluster_->daemon(machine);
  if (stopped_) finished_.insert(machine);
  if (stopped_ || !daemon) return;
  ClientRequest request;
  request.kind = serial % 2 == 0 ? OpKind::put : OpKind::get;
  request.key = "probe-" + std::to_string(machine) + "-" + std::to_string(serial / 2 % kProbedKeys);
  request.value = serial / 2 + 1;
  const uint64_t begun_ns = cluster_->world().now_ns();
  daemon->serve(request, [this, machine, serial, request, begun_ns](const ClientAnswer& answer) {
    check(machine, request, answer, cluster_->world().now_ns() - begun_ns);
    cluster_->after_ms(kPauseMs, [this, machine, serial] { this->request(machine, serial + 1); });
  });
}

void PartialFaults::check(uint32_t machine, const ClientRequest& request,
                          const ClientAnswer& answer, uint64_t latency_ns) {
  const SimOptions& options = cluster_->options();
  const bool needs_every_disk =
      request.kind == OpKind::put && write_quorum(options) == replication_factor(options);
  if (!needs_every_disk) {
    ++requests_;
    if (latency_ns > kSlowRequestNs) ++slow_requests_;
  }
  const std::string where = request.key + " at " + cluster_->node(machine).name();
  if (answer.kind != ClientAnswer::Kind::done) {
    cluster_->fail("not live: " + where + " fails although a majority is reachable");
  } else if (request.kind == OpKind::get && answer.value != request.value) {
    cluster_->fail("not linearizable: " + where);
  }
}

}  // namespace grey::sim
