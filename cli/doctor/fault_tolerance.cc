#include "doctor/fault_tolerance.h"

#include <algorithm>

#include "doctor/phrases.h"
#include "json_view.h"

namespace greyctl::doctor {
namespace {

size_t staying_members(const Documents& documents) {
  return std::ranges::count_if(
      list_at(documents.members.body, "members"),
      [](const boost::json::value& each) { return field(each, "state") != "draining"; });
}

// 0 for sizes that get no advice. The control group has at most seven voters, so no cluster
// tolerates more than three arbitrary failures.
size_t expected_tolerance(size_t members) {
  return members < 5 ? 0 : std::min<size_t>((members - 1) / 2, 3);
}

std::string shortfall_text(size_t tolerated, size_t members) {
  return counted(tolerated, "node failure") + "; " + counted(members, "node") + " could tolerate " +
         std::to_string(expected_tolerance(members)) + ".";
}

// Joining members do not count: a small cluster raises its factor once they are active.
std::optional<Finding> redundancy_finding(const Documents& documents) {
  const double factor = number_at(documents.stats.body, "replication_factor").value_or(0);
  const auto members = static_cast<size_t>(std::ranges::count_if(
      list_at(documents.members.body, "members"),
      [](const boost::json::value& each) { return field(each, "state") == "active"; }));
  const std::string command =
      "greyctl cluster set replication_factor=" + std::to_string(std::min<size_t>(members, 3));
  if (factor == 1 && members > 1) {
    return Finding{.id = "quorum.no_redundancy",
                   .cause = "The cluster has " + counted(members, "node") +
                            " but keeps a single copy of each key. A lost disk loses data.",
                   .remedy = "Raise the replication factor. Check the free disk space first.",
                   .command = command};
  }
  if (factor != 2 || members < 3 || expected_tolerance(members) != 0) return std::nullopt;
  return Finding{.id = "quorum.few_replicas",
                 .severity = Severity::advice,
                 .cause = "With replication factor 2, any node failure stops some shards.",
                 .remedy = "Raise the factor to tolerate one. Check the free disk space first.",
                 .command = command};
}

}  // namespace

std::optional<Finding> replication_factor_advice(const Documents& documents) {
  const double factor = number_at(documents.stats.body, "replication_factor").value_or(0);
  if (factor < 1) return std::nullopt;
  const size_t members = staying_members(documents);
  const size_t tolerated = (static_cast<size_t>(factor) - 1) / 2;
  if (tolerated >= expected_tolerance(members)) return std::nullopt;
  const std::string needed = std::to_string(2 * expected_tolerance(members) + 1);
  return Finding{
      .id = "quorum.few_replicas",
      .severity = Severity::advice,
      .cause = "With replication factor " + whole_text(factor) +
               ", the cluster tolerates at most " + shortfall_text(tolerated, members),
      .remedy = "If you need that, raise the factor. Every key is then written and stored " +
                needed + " times, so check the free disk space first.",
      .command = "greyctl cluster set replication_factor=" + needed};
}

std::optional<Finding> fault_tolerance_advice(const Documents& documents) {
  if (auto finding = redundancy_finding(documents)) return finding;
  if (auto advice = replication_factor_advice(documents)) return advice;
  const double reported = number_at(documents.status.body, "fault_tolerance").value_or(-1);
  if (reported < 0 || field(documents.status.body, "state") != "healthy" ||
      !number_at(documents.stats.body, "replication_factor")) {
    return std::nullopt;
  }
  const size_t members = staying_members(documents);
  const auto tolerated = static_cast<size_t>(reported);
  if (tolerated >= expected_tolerance(members)) return std::nullopt;
  return Finding{.id = "quorum.low_tolerance",
                 .severity = Severity::advice,
                 .cause = "The cluster tolerates " + shortfall_text(tolerated, members),
                 .remedy =
                     "The replication factor is high enough. Unless replicas are still being "
                     "added, look for a write_quorum above a majority, or for uneven zones.",
                 .command = "greyctl cluster set"};
}

}  // namespace greyctl::doctor
