#include "import/capacity.h"

#include <algorithm>

#include "api_failure.h"
#include "chain/byte_views.h"
#include "encoding.h"
#include "grey/backup/slots.h"
#include "json_view.h"
#include "snapshot_view.h"

namespace greyctl {
namespace {

constexpr uint64_t kStoredRecordOverheadBytes = 48;
// A node truncates its log when space is low, so only the latest writes are stored twice.
constexpr uint64_t kMaxLogShareBytes = 512 << 20;

bool is_measured(const boost::json::value& entry) {
  return !field(entry, "available_bytes").empty();
}

std::string disk_owner(const boost::json::value& disk) {
  const std::string node = field(disk, "node");
  return node.empty() ? "a node" : node;
}

void for_each_slot_of(const boost::json::value& disk, const std::function<void(uint64_t)>& visit) {
  for (const boost::json::value& range : array_field(disk, "slots")) {
    const uint64_t end = std::min<uint64_t>(count_field(range, "end"), grey::backup::kSlotCount);
    for (uint64_t slot = count_field(range, "begin"); slot < end; ++slot) visit(slot);
  }
}

}  // namespace

CapacityDemand::CapacityDemand() : bytes_by_slot_(grey::backup::kSlotCount) {}

void CapacityDemand::add_records(std::string_view key, uint64_t records, uint64_t bytes) {
  bytes_by_slot_[grey::backup::key_slot(to_view(key))] +=
      bytes + records * kStoredRecordOverheadBytes;
}

// A full quota refuses even a put that shortens its value, so each put needs one free byte.
void CapacityDemand::add_quota_use(const std::string& prefix, int64_t growth_bytes) {
  QuotaUse& use = quotas_[prefix];
  use.needed_bytes =
      std::max(use.needed_bytes, use.growth_bytes + std::max<int64_t>(growth_bytes, 1));
  use.growth_bytes += growth_bytes;
}

// Half as much again is for partly filled pages and compactions. The data that is replaced earns
// no credit, because an engine frees its space only later.
uint64_t CapacityDemand::needed_on(const boost::json::value& disk) const {
  uint64_t bytes = 0;
  for_each_slot_of(disk, [&](uint64_t slot) { bytes += bytes_by_slot_[slot]; });
  return bytes + bytes / 2 + std::min(bytes, kMaxLogShareBytes);
}

bool CapacityDemand::meets_full_shard(const boost::json::value& capacity) const {
  std::vector<int> replicas(bytes_by_slot_.size());
  std::vector<int> full(bytes_by_slot_.size());
  for (const boost::json::value& disk : array_field(capacity, "disks")) {
    const bool is_full = is_measured(disk) && count_field(disk, "available_bytes") == 0;
    for_each_slot_of(disk, [&](uint64_t slot) {
      ++replicas[slot];
      if (is_full) ++full[slot];
    });
  }
  for (size_t slot = 0; slot < bytes_by_slot_.size(); ++slot) {
    if (bytes_by_slot_[slot] != 0 && full[slot] != 0 && 2 * full[slot] >= replicas[slot])
      return true;
  }
  return false;
}

std::string CapacityDemand::disk_problem(const boost::json::value& capacity) const {
  std::string problem;
  for (const boost::json::value& disk : array_field(capacity, "disks")) {
    if (!is_measured(disk)) continue;
    const uint64_t needed = needed_on(disk);
    const uint64_t available = count_field(disk, "available_bytes");
    if (needed <= available) continue;
    problem += disk_owner(disk) + " needs about " + size_text(needed) + " of disk space, but has " +
               (available == 0 ? "none" : size_text(available)) + " above its reserve; ";
  }
  if (problem.empty()) return "";
  return problem + "free or add disk space" +
         (meets_full_shard(capacity) ? ""
                                     : ", or pass --skip-space-check if the data compresses well");
}

std::string CapacityDemand::quota_problem(const boost::json::value& capacity) const {
  for (const boost::json::value& quota : array_field(capacity, "quotas")) {
    const auto use = quotas_.find(bytes_field(quota, "prefix"));
    if (use == quotas_.end()) continue;
    const std::string name = "the quota of '" + escape_for_display(use->first) + "'";
    if (!is_measured(quota)) return "the cluster is still measuring " + name + "; retry later";
    const auto needed = static_cast<uint64_t>(use->second.needed_bytes);
    const uint64_t available = count_field(quota, "available_bytes");
    if (needed <= available) continue;
    return name + " has " + size_text(available) + " left, but the writes need " +
           size_text(needed) + "; raise it with greyctl quota set, or delete keys first";
  }
  return "";
}

std::vector<std::string> CapacityDemand::unknown_disks(const boost::json::value& capacity) const {
  std::vector<std::string> nodes;
  for (const boost::json::value& disk : array_field(capacity, "disks")) {
    if (!is_measured(disk) && needed_on(disk) != 0) nodes.push_back(disk_owner(disk));
  }
  return nodes;
}

Flag skip_space_check_flag() {
  return {"skip-space-check", "", "continue although the estimated disk space is missing"};
}

boost::json::value fetch_capacity(Api& api) {
  std::string body;
  try {
    api.retry([&] { body = api.get("/v1/restores/capacity?" + api.timeout_parameter()); });
  } catch (const ResponseFailure& failure) {
    if (failure.status() != 404 && failure.status() != 501) throw;
    return nullptr;
  }
  return parse_document(body);
}

std::string capacity_problem(Api& api, const CapacityDemand& demand, bool uses_estimate,
                             const std::function<void(const std::string&)>& warn) {
  constexpr int kCapacityRetries = 3;
  constexpr std::chrono::milliseconds kCapacityPause{500};
  boost::json::value capacity = fetch_capacity(api);
  // Quota usage lags behind deletes, and a busy node can miss one survey.
  for (int retry = 0; retry < kCapacityRetries && !capacity.is_null(); ++retry) {
    if (demand.quota_problem(capacity).empty() && demand.unknown_disks(capacity).empty()) break;
    api.wait(kCapacityPause);
    capacity = fetch_capacity(api);
  }
  if (capacity.is_null()) {
    warn(
        "cannot check disk space and all limits, because the endpoint runs a release before 0.5.0");
    return "";
  }
  std::string problem = demand.quota_problem(capacity);
  if (!problem.empty()) return problem;
  if (!uses_estimate && !demand.meets_full_shard(capacity)) return "";
  for (const std::string& node : demand.unknown_disks(capacity)) {
    warn("cannot check the disk space of " + node + ", which did not report it");
  }
  return demand.disk_problem(capacity);
}

}  // namespace greyctl
