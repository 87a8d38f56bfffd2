#include "driver/slow_disk_detector.h"

#include <algorithm>
#include <vector>

namespace grey::raft {
namespace {

constexpr uint64_t kSlowFactor = 4;
// A disk becomes slow when this many of its last samples are, which takes two seconds.
constexpr size_t kKeptSamples = 10;
constexpr ptrdiff_t kSlowSamples = 8;
constexpr size_t kSamplesPerLatency = 3;
constexpr uint64_t kSampleLifeNs = 5'000'000'000;
constexpr uint64_t kReportLifeNs = 3'000'000'000;
constexpr uint64_t kIdleProbeNs = 1'000'000'000;
constexpr uint64_t kMaxCooldownFactor = 16;

uint64_t upper_median(std::vector<uint64_t> values) {
  std::ranges::sort(values);
  return values.empty() ? 0 : values[values.size() / 2];
}

}  // namespace

void SlowDiskDetector::heard(uint64_t now_ns, uint32_t node, const DiskReport& report) {
  peers_[node] = {now_ns, report};
}

void SlowDiskDetector::tick(uint64_t now_ns, uint64_t sync_ns, uint64_t loop_lag_ns) {
  now_ns_ = now_ns;
  const uint64_t disk_ns = sync_ns - std::min(sync_ns, 2 * loop_lag_ns);
  if (sync_ns != 0) samples_.push_back({now_ns, sync_ns, disk_ns});
  while (!samples_.empty() &&
         (samples_.size() > kKeptSamples || samples_.front().at_ns + kSampleLifeNs < now_ns)) {
    samples_.pop_front();
  }
  std::erase_if(peers_,
                [now_ns](const auto& peer) { return peer.second.at_ns + kReportLifeNs < now_ns; });
  if (threshold_ns_ != 0) condition_ = judge();
}

DiskCondition SlowDiskDetector::judge() {
  if (condition_ == DiskCondition::slow) {
    if (is_slow(latency_ns(&Sample::disk_ns))) last_slow_ns_ = now_ns_;
    return now_ns_ < last_slow_ns_ + cooldown_ns_ ? DiskCondition::slow : DiskCondition::normal;
  }
  const auto is_slow_sample = [this](const Sample& sample) { return is_slow(sample.disk_ns); };
  if (std::ranges::count_if(samples_, is_slow_sample) >= kSlowSamples) {
    const uint64_t longest_ns = kMaxCooldownFactor * base_cooldown_ns_;
    const bool relapse = last_slow_ns_ != 0 && now_ns_ < last_slow_ns_ + cooldown_ns_ + longest_ns;
    cooldown_ns_ = relapse ? std::min(2 * cooldown_ns_, longest_ns) : base_cooldown_ns_;
    last_slow_ns_ = now_ns_;
    return DiskCondition::slow;
  }
  const uint64_t last_ns = samples_.empty() ? 0 : samples_.back().disk_ns;
  const bool suspect = peer_latency_ns() == 0 ? last_ns >= threshold_ns_ : is_slow(last_ns);
  return suspect ? DiskCondition::suspect : DiskCondition::normal;
}

bool SlowDiskDetector::is_slow(uint64_t sync_ns) const {
  const uint64_t peers_ns = peer_latency_ns();
  return peers_ns != 0 && sync_ns >= threshold_ns_ && sync_ns / kSlowFactor >= peers_ns;
}

uint64_t SlowDiskDetector::latency_ns(uint64_t Sample::*field) const {
  std::vector<uint64_t> recent;
  for (size_t i = samples_.size() - std::min(samples_.size(), kSamplesPerLatency);
       i < samples_.size(); ++i) {
    recent.push_back(samples_[i].*field);
  }
  return upper_median(std::move(recent));
}

uint64_t SlowDiskDetector::peer_latency_ns() const {
  std::vector<uint64_t> known;
  for (const auto& [node, peer] : peers_) {
    if (peer.report.sync_ns != 0) known.push_back(peer.report.sync_ns);
  }
  return upper_median(std::move(known));
}

bool SlowDiskDetector::owes_report_to(uint32_t node) const {
  // A normal disk above the threshold reports too: it may so far know only other slow disks.
  const auto needs_comparison = [this](const DiskReport& disk) {
    return disk.condition != DiskCondition::normal ||
           (threshold_ns_ != 0 && disk.sync_ns >= threshold_ns_);
  };
  const auto found = peers_.find(node);
  return needs_comparison(report()) ||
         (found != peers_.end() && needs_comparison(found->second.report));
}

bool SlowDiskDetector::needs_probe() const {
  if (peers_.empty()) return false;
  const auto anyone_is = [this](DiskCondition condition) {
    return condition_ == condition || std::ranges::any_of(peers_, [condition](const auto& peer) {
             return peer.second.report.condition == condition;
           });
  };
  const uint64_t idle_ns = now_ns_ - (samples_.empty() ? 0 : samples_.back().at_ns);
  return anyone_is(DiskCondition::suspect) ||
         (anyone_is(DiskCondition::slow) && idle_ns >= kIdleProbeNs);
}

std::set<uint32_t> SlowDiskDetector::slow_peers() const {
  std::set<uint32_t> nodes;
  for (const auto& [node, peer] : peers_) {
    if (peer.report.condition == DiskCondition::slow) nodes.insert(node);
  }
  return nodes;
}

}  // namespace grey::raft
