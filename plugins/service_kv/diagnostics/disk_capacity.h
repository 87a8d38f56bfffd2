// How much more data each member can store before it refuses writes.
#ifndef GREY_SERVICE_KV_DIAGNOSTICS_DISK_CAPACITY_H_
#define GREY_SERVICE_KV_DIAGNOSTICS_DISK_CAPACITY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "diagnostics/fact_documents.h"

namespace grey::kv {

struct DiskCapacity {
  std::vector<SlotRange> slots;             // of the shards that the member has or is to get
  std::optional<uint64_t> available_bytes;  // an estimate; empty if the member did not report
};

// The consensus plugin's option min_free, if it has one.
std::optional<uint64_t> min_free_bytes(const HealthFacts& health);

// By member, from a survey of health facts whose topology knows the placement.
std::map<uint32_t, DiskCapacity> disk_capacities(const SurveyedCluster& cluster);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DIAGNOSTICS_DISK_CAPACITY_H_
