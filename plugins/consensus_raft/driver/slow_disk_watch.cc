#include "driver/slow_disk_watch.h"

#include <string>

#include "grey/glue/plugin.h"
#include "grey/notices.h"

namespace grey::raft {
namespace {

std::string rounded_up_ms(uint64_t ns) {
  return std::to_string((ns + 999'999) / 1'000'000) + " ms";
}

void raise_to(std::atomic<uint64_t>* maximum, uint64_t value) {
  uint64_t seen = maximum->load();
  while (value > seen && !maximum->compare_exchange_weak(seen, value)) {
  }
}

}  // namespace

SlowDiskWatch::SlowDiskWatch(Host* host, const DriverOptions& options)
    : host_(host),
      detector_(options.slow_disk_threshold_ns, options.slow_disk_cooldown_ns),
      gauge_(Ref<Instrument>::adopt(host->meter()->instrument(
          MetricKind::gauge, "grey_raft_disk_slow",
          "1 while this node avoids leading because its disk is slower than its peers' disks.", "",
          nullptr, 0))) {}

void SlowDiskWatch::record_sync(uint64_t sync_ns, uint64_t loop_lag_ns) {
  raise_to(&worst_sync_ns_, sync_ns);
  raise_to(&worst_lag_ns_, loop_lag_ns);
}

bool SlowDiskWatch::peer_is_slow(uint32_t node) {
  const std::lock_guard lock(mutex_);
  return slow_peers_.contains(node);
}

void SlowDiskWatch::on_message(uint32_t from, uint32_t /*route*/, const BufferRef* payload,
                               const PeerInfo* /*info*/) noexcept {
  if (const auto report = get_disk_report(view_of(*payload))) {
    detector_.heard(host_->loop(0)->now_ns(), from, *report);
  }
}

bool SlowDiskWatch::tick(const std::vector<uint32_t>& connected_nodes) {
  const uint64_t now_ns = host_->loop(0)->now_ns();
  if (now_ns < next_tick_ns_) return false;
  next_tick_ns_ = now_ns + SlowDiskDetector::kTickNs;
  detector_.tick(now_ns, worst_sync_ns_.exchange(0), worst_lag_ns_.exchange(0));
  ByteWriter report;
  put_disk_report(detector_.report(), &report);
  const ByteView bytes = report.view();
  for (const uint32_t node : connected_nodes) {
    if (!detector_.owes_report_to(node)) continue;
    (void)host_->peers()->send(node, kChannelDiskReports, 0, &bytes, 1);  // repeated every tick
  }
  publish();
  return detector_.needs_probe();
}

void SlowDiskWatch::publish() {
  {
    const std::lock_guard lock(mutex_);
    slow_peers_ = detector_.slow_peers();
  }
  const DiskReport report = detector_.report();
  const bool slow = report.condition == DiskCondition::slow;
  if (slow_.exchange(slow) == slow) return;
  gauge_->set(slow ? 1 : 0);
  std::string problem;
  if (slow) {
    problem = "slow disk: log syncs took " + rounded_up_ms(report.sync_ns) + ", against " +
              rounded_up_ms(detector_.peer_latency_ns()) +
              " on other nodes. Leadership and reads move away until it recovers; check the disk";
    log_line(host_, LogLevel::warning, problem);
  } else {
    log_line(host_, LogLevel::info, "the disk is no longer slow; this node may lead again");
  }
  if (const auto notices = query_interface<Notices>(host_)) {
    notices->set("raft.slow_disk", NoticeKind::problem, problem.c_str());
  }
}

}  // namespace grey::raft
