#include "driver/driver_metrics.h"

#include <iterator>

#include "grey/consensus.h"
#include "grey/glue/transient_series.h"

namespace grey::raft {
namespace {

constexpr double kCounts[] = {1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024};

Ref<Instrument> counter(Meter* meter, const char* name, const char* help) {
  return Ref<Instrument>::adopt(meter->instrument(MetricKind::counter, name, help, "", nullptr, 0));
}

}  // namespace

DriverMetrics DriverMetrics::make(Meter* meter) {
  DriverMetrics metrics;
  metrics.elections =
      counter(meter, "grey_raft_elections_total", "Elections started by this node.");
  metrics.proposals =
      counter(meter, "grey_raft_proposals_total", "Commands appended to a log by this node.");
  metrics.proposals_refused =
      counter(meter, "grey_raft_proposals_refused_total", "Proposals rejected by this node.");
  metrics.apply_seconds = Ref<Instrument>::adopt(
      meter->instrument(MetricKind::histogram, "grey_raft_apply_seconds",
                        "Time to apply one batch of committed entries.", "", nullptr, 0));
  metrics.turn_proposals = Ref<Instrument>::adopt(meter->instrument(
      MetricKind::histogram, "grey_raft_turn_proposals",
      "Commands appended per group and event-loop iteration.", "", kCounts, std::size(kCounts)));
  metrics.frames_dropped = counter(meter, "grey_raft_frames_dropped_total",
                                   "Outgoing frames dropped because the link was down or full.");
  metrics.snapshots_sent =
      counter(meter, "grey_raft_snapshots_sent_total", "Snapshots sent successfully.");
  metrics.snapshots_installed =
      counter(meter, "grey_raft_snapshots_installed_total", "Snapshots installed on this node.");
  metrics.snapshots_not_sent =
      counter(meter, "grey_raft_snapshot_send_failures_total",
              "Outgoing snapshot transfers that ended without an install.");
  metrics.snapshots_not_installed =
      counter(meter, "grey_raft_snapshot_install_failures_total",
              "Incoming snapshot transfers that ended without an install.");
  metrics.snapshot_sent_bytes =
      counter(meter, "grey_raft_snapshot_sent_bytes_total", "Bytes of snapshots sent.");
  metrics.snapshot_received_bytes =
      counter(meter, "grey_raft_snapshot_received_bytes_total", "Bytes of snapshots received.");
  metrics.transfers =
      counter(meter, "grey_raft_transfers_total", "Leadership transfers from this node.");
  metrics.older_copies =
      counter(meter, "grey_raft_older_copies_total",
              "Local replicas whose data was found to have been rolled back.");
  return metrics;
}

std::string group_label(uint32_t group) {
  return group == kControlGroup ? "group=\"control\""
                                : "group=\"" + std::to_string(group - 1) + "\"";
}

GroupMetrics GroupMetrics::make(Meter* meter, uint32_t group) {
  const std::string labels = group_label(group);
  GroupMetrics metrics;
  metrics.leader = transient_series(
      meter, MetricKind::gauge, "grey_raft_leader",
      "Member number of the group's leader as seen by this node; 0 if none.", labels);
  metrics.term = transient_series(meter, MetricKind::gauge, "grey_raft_term",
                                  "The group's term as seen by this node.", labels);
  metrics.leaderless = Ref<Instrument>::adopt(meter->instrument(
      MetricKind::gauge, "grey_raft_leaderless_groups",
      "Groups with a replica on this node for which it knows no leader. Excludes the shards that "
      "a split is still creating or has retired.",
      "", nullptr, 0));
  return metrics;
}

void GroupMetrics::set_leaderless(bool is_leaderless) {
  if (is_leaderless != counted_as_leaderless) leaderless->add(is_leaderless ? 1 : -1);
  counted_as_leaderless = is_leaderless;
}

}  // namespace grey::raft
