// Checks of each node's machine: clock, disk, file limit and certificates.
#include <algorithm>
#include <cmath>

#include "clock.h"
#include "doctor/checks.h"
#include "doctor/disk_contents.h"
#include "doctor/node_reports.h"
#include "doctor/phrases.h"
#include "json_view.h"

namespace greyctl::doctor {
namespace {

constexpr double kClockOffsetLimitMs = 1000;
constexpr double kSyncAdviceMs = 50;
constexpr double kSyncWarningMs = 500;  // Half of the default election timeout.
constexpr double kFewestSyncs = 10;     // Fewer could be one hiccup.
// Free space beyond min_free. The storage engine's reserve takes about 320 MiB of it by default.
constexpr double kSpaceWarningBytes = 512.0 * (1 << 20);
constexpr double kSpaceAdviceBytes = 2048.0 * (1 << 20);
constexpr double kRecommendedFileLimit = 16'384;
constexpr double kLowestFileLimit = 1024;
// 80% of the half that client connections get. A node does not report its clients' files
// separately, so all open files count.
constexpr double kOpenFilesShare = 0.4;
constexpr double kExpiryWarningMs = 30.0 * kDayMs;
constexpr double kExpiryCriticalMs = 7.0 * kDayMs;

struct ClockReading {
  std::string node;
  double offset_ms = 0;
  double error_ms = 0;
};

Finding clock_finding(const ClockReading& clock, const ClockReading& reference, bool outvoted) {
  const double offset_ms = clock.offset_ms - reference.offset_ms;
  return {.id = "clocks.offset",
          .nodes = outvoted ? std::vector{clock.node} : std::vector{clock.node, reference.node},
          .cause = "The clock of " + clock.node + " is " + span_text(offset_ms) +
                   (offset_ms > 0 ? " ahead of " : " behind ") +
                   (outvoted ? "the other nodes" : "that of " + reference.node) +
                   " (measured to within " + span_text(clock.error_ms + reference.error_ms) +
                   "). Certificate checks and watch history depend on it.",
          .remedy = "Synchronize the clock with NTP.",
          .command = "timedatectl status",
          .run_on = clock.node};
}

std::string data_directory_word(const NodeReport& node) {
  return shell_word(config_value(node, "node.data_dir", "/var/lib/grey"));
}

std::optional<Finding> disk_latency_finding(const NodeReport& node) {
  const boost::json::value& disk = value_at(node.body, "disk");
  const double mean_ms = number_at(disk, "sync_mean_ms").value_or(0);
  const bool has_samples = number_at(disk, "syncs").value_or(0) >= kFewestSyncs;
  Finding finding{.id = "disk_latency.slow",
                  .nodes = {node.id},
                  .cause = "",
                  .remedy = "Look for other load on the disk, or move the node to a faster one.",
                  .command = "vmstat -d 1 5",
                  .run_on = node.id,
                  .stops = Stops::named_nodes};
  if (is_true(disk, "failed") || is_true(disk, "hung")) {
    const bool failed = is_true(disk, "failed");
    finding.id = failed ? "disk_latency.failed" : "disk_latency.hung";
    finding.severity = Severity::critical;
    finding.cause =
        "Writes to the disk of " + node.id + (failed ? " have failed." : " are stalled.");
    finding.remedy = "Look for I/O errors, then repair the disk or replace the node.";
    finding.command = "journalctl -k -p warning -n 50 --no-pager";
  } else if (is_true(disk, "slow")) {
    finding.cause = "The disk of " + node.id +
                    " syncs much more slowly than its peers', so the node has transferred "
                    "leadership.";
  } else if (has_samples && mean_ms >= kSyncAdviceMs) {
    finding.severity = mean_ms >= kSyncWarningMs ? Severity::warning : Severity::advice;
    finding.cause = "The disk of " + node.id + " is slow, and writes wait for it.";
  } else {
    return std::nullopt;
  }
  if (const auto p99_ms = number_at(disk, "sync_p99_ms")) {
    finding.cause += " Recent log syncs took " + whole_text(mean_ms) + " ms on average (p99 " +
                     whole_text(*p99_ms) + " ms).";
  }
  return finding;
}

std::optional<Finding> file_limit_finding(const NodeReport& node, double open, double limit) {
  const double refused = number_at(value_at(node.body, "files"), "connections_refused").value_or(0);
  Finding finding{.id = "file_limits.exhausted",
                  .nodes = {node.id},
                  .cause = node.id + " has " + whole_text(open) + " files open, with a limit of " +
                           whole_text(limit) + ". Client connections get half of the limit.",
                  .remedy = "Raise LimitNOFILE= (or ulimit -Hn) to at least " +
                            whole_text(std::max(kRecommendedFileLimit, 2 * limit)) +
                            " and restart the node.",
                  .command = "systemctl edit greyd",
                  .run_on = node.id,
                  .stops = Stops::named_nodes};
  if (refused > 0) {
    finding.cause += " Connections refused since it started: " + whole_text(refused) + ".";
  }
  if (open >= kOpenFilesShare * limit) return finding;
  finding.id = "file_limits.low";
  if (limit < kLowestFileLimit) return finding;
  finding.severity = Severity::advice;
  if (refused > 0) {  // The count is cumulative, so the shortage may be long over.
    finding.id = "file_limits.refused";
  } else if (limit >= kRecommendedFileLimit) {
    return std::nullopt;
  }
  return finding;
}

Finding expiry_finding(const std::string& node, const std::string& file, double left_ms) {
  const bool is_crl = file.starts_with("crl");
  const bool expired = left_ms <= 0;
  const char* subject = is_crl                   ? "The revocation list of "
                        : file.starts_with("ca") ? "A CA certificate of "
                                                 : "The certificate of ";
  return {
      .id = expired ? "certificates.expired" : "certificates.expiring",
      .severity = !is_crl && left_ms < kExpiryCriticalMs ? Severity::critical : Severity::warning,
      .nodes = {node},
      .cause = subject + node +
               (expired ? " expired " + span_text(left_ms) + " ago."
                        : " expires in " + span_text(left_ms) + "."),
      .remedy = "Replace security.tls." + file + (file.ends_with("_file") ? "" : "_file") +
                ". The node reloads it without a restart.",
      .command = "greyctl certs status",
      .run_on = node};
}

}  // namespace

CheckResult check_clocks(const Documents& documents) {
  CheckResult result{.id = "clocks"};
  std::vector<ClockReading> clocks;
  for (const NodeReport& node : nodes_reporting(documents, "clock_offset_ms", &result)) {
    const auto offset_ms = number_at(node.body, "clock_offset_ms");
    const auto error_ms = number_at(node.body, "clock_error_ms");
    if (offset_ms && error_ms) {
      clocks.push_back({node.id, *offset_ms, *error_ms});
    } else {
      result.unknown.push_back("no clock reading from " + node.id);
    }
  }
  if (clocks.empty()) return result;
  // The offsets are relative to the responding node, which may be the one that is wrong.
  std::stable_sort(clocks.begin(), clocks.end(), [](const auto& one, const auto& other) {
    return one.offset_ms < other.offset_ms;
  });
  const ClockReading& median = clocks[(clocks.size() - 1) / 2];
  std::vector<ClockReading> wrong;
  double largest_ms = 0;
  for (const ClockReading& clock : clocks) {
    if (&clock == &median) continue;
    const double offset_ms = std::abs(clock.offset_ms - median.offset_ms);
    const double error_ms = clock.error_ms + median.error_ms;
    largest_ms = std::max(largest_ms, offset_ms + error_ms);
    if (offset_ms - error_ms > kClockOffsetLimitMs) {
      wrong.push_back(clock);
    } else if (offset_ms + error_ms > kClockOffsetLimitMs) {
      result.inconclusive.push_back("the clock of " + clock.node + " was only measured to within " +
                                    span_text(error_ms));
    }
  }
  for (const ClockReading& clock : wrong) {
    result.findings.push_back(clock_finding(clock, median, 2 * wrong.size() < clocks.size()));
  }
  result.summary = clocks.size() == 1 ? "a single node" : "within " + span_text(largest_ms);
  return result;
}

CheckResult check_disk_latency(const Documents& documents) {
  CheckResult result{.id = "disk_latency"};
  std::vector<NodeReport> without_facts;
  std::vector<std::string> unmeasured;
  double slowest_ms = 0;
  for (const NodeReport& node : nodes_reporting(documents, "disk", &result)) {
    const auto mean_ms = number_at(value_at(node.body, "disk"), "sync_mean_ms");
    slowest_ms = std::max(slowest_ms, mean_ms.value_or(0));
    if (auto finding = disk_latency_finding(node)) {
      result.findings.push_back(std::move(*finding));
    } else if (!number_at(value_at(node.body, "disk"), "syncs")) {
      without_facts.push_back(node);
    } else if (!mean_ms || *mean_ms >= kSyncAdviceMs) {
      unmeasured.push_back(node.id);
    }
  }
  explain_missing_facts(without_facts, &result);
  if (!unmeasured.empty()) {
    result.inconclusive.push_back("too few recent log syncs reported by " + joined(unmeasured));
  }
  result.summary = "log syncs average at most " + whole_text(std::ceil(slowest_ms)) + " ms";
  return result;
}

CheckResult check_disk_space(const Documents& documents) {
  CheckResult result{.id = "disk_space"};
  std::optional<double> least_free;
  std::vector<NodeReport> without_facts;
  for (const NodeReport& node : nodes_reporting(documents, "disk", &result)) {
    const boost::json::value& disk = value_at(node.body, "disk");
    const auto free = number_at(disk, "free_bytes");
    const double min_free = number_at(disk, "min_free_bytes").value_or(0);
    Finding finding{.id = "disk_space.low",
                    .nodes = {node.id},
                    .cause = "The disk of " + node.id + " is nearly full.",
                    .remedy = "Delete keys or enlarge the disk; no restart is needed.",
                    .command = "df -h -- " + data_directory_word(node),
                    .run_on = node.id};
    if (free) {
      least_free = std::min(*free, least_free.value_or(*free));
      finding.cause = "The disk of " + node.id + " has " + bytes_text(*free) + " free.";
    }
    if (is_true(disk, "nearly_full")) {
      finding.id = "disk_space.full";
      finding.severity = Severity::critical;
      finding.cause += " The node refuses writes other than deletes.";
    } else if (value_at(disk, "nearly_full").is_null()) {
      without_facts.push_back(node);
      continue;
    } else if (!free) {
      result.unknown.push_back("no free space reported by " + node.id);
      continue;
    } else if (*free - min_free < kSpaceWarningBytes) {
      finding.cause += " The node will soon refuse writes.";
    } else if (*free - min_free <
               std::max(kSpaceAdviceBytes, number_at(disk, "used_bytes").value_or(0) / 10)) {
      finding.severity = Severity::advice;
    } else {
      continue;
    }
    describe_disk_contents(documents, disk, &finding);
    result.findings.push_back(std::move(finding));
  }
  explain_missing_facts(without_facts, &result);
  result.summary = "at least " + bytes_text(least_free.value_or(0)) + " free";
  return result;
}

CheckResult check_file_limits(const Documents& documents) {
  CheckResult result{.id = "file_limits"};
  double highest_share = 0;
  for (const NodeReport& node : nodes_reporting(documents, "files", &result)) {
    const auto open = number_at(value_at(node.body, "files"), "open");
    const auto limit = number_at(value_at(node.body, "files"), "limit");
    if (!open || !limit || *limit < 1) {
      result.unknown.push_back("no file counts reported by " + node.id);
      continue;
    }
    highest_share = std::max(highest_share, *open / *limit);
    if (auto finding = file_limit_finding(node, *open, *limit)) {
      result.findings.push_back(std::move(*finding));
    }
  }
  result.summary = "at most " + whole_text(std::ceil(100 * highest_share)) + "% in use";
  return result;
}

CheckResult check_certificates(const Documents& documents) {
  CheckResult result{.id = "certificates"};
  const auto now_ms = number_at(documents.diagnostics.body, "as_of_ms");
  std::optional<double> soonest_ms;
  for (const NodeReport& node : nodes_reporting(documents, "certificates", &result)) {
    for (const boost::json::value& certificate : list_at(node.body, "certificates")) {
      const std::string file = field(certificate, "file");
      const auto expires_ms = number_at(certificate, "expires_ms");
      if (!now_ms || !expires_ms) {
        result.unknown.push_back("no expiry time reported by " + node.id);
        continue;
      }
      const double left_ms = *expires_ms - *now_ms;
      // Revocation lists are short-lived by design.
      if (file.starts_with("crl") && left_ms > 0) continue;
      soonest_ms = std::min(left_ms, soonest_ms.value_or(left_ms));
      if (left_ms < kExpiryWarningMs) {
        result.findings.push_back(expiry_finding(node.id, file, left_ms));
      }
    }
  }
  result.summary = soonest_ms ? "valid for at least " + span_text(*soonest_ms) : "TLS is off";
  return result;
}

}  // namespace greyctl::doctor
