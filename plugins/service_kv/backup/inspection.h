// What verify asks of one replica, and the response (docs/formats/service-messages.md, 43 and 44).
#ifndef GREY_SERVICE_KV_INSPECTION_H_
#define GREY_SERVICE_KV_INSPECTION_H_

#include <cstdint>
#include <cstring>
#include <vector>

#include "backup/view_digest.h"
#include "shard/fence.h"

namespace grey::kv {

// Wire values. Releases that know only `digest` treat every step as that one.
enum class InspectionStep : uint8_t {
  digest = 0,   // the response has only the digest
  compare = 1,  // check the partition's checksums, if the engine can do that, and take the digest
  confirm = 2,  // check the checksums, those of the whole engine if necessary
  report = 3,   // the replica differs: show that in the status
  replace = 4,  // the replica differs: save a copy of the view, then rebuild the replica
  clear = 5,    // the replica agrees with the others: withdraw an earlier report
  outvote = 6,  // as `report`, and the others are a majority: yield leadership
};

// The fences of one run share their first half, so that a replica can tell which files the run has
// read. With a coordinator of an earlier release, each shard counts as a run.
inline FenceId fence_of_run(uint64_t run, uint64_t random) {
  FenceId fence;
  const uint64_t halves[] = {run, random};
  std::memcpy(fence.data(), halves, sizeof(halves));
  return fence;
}

inline uint64_t run_of(const FenceId& fence) {
  uint64_t run = 0;
  std::memcpy(&run, fence.data(), sizeof(run));
  return run;
}

struct InspectionRequest {
  uint64_t id = 0;
  FenceId fence{};
  uint32_t group = 0;
  InspectionStep step = InspectionStep::digest;
};

struct Inspection {
  ViewDigest digest;
  bool detailed = false;   // the fields below are known
  bool confirmed = false;  // the checksums are correct; for `replace`: the rebuild has begun
  bool corrupt = false;
  uint64_t applied_revision = 0;
  uint64_t configuration_index = 0;
  std::vector<uint32_t> voters;  // nodes, as this replica knows them; empty: it is not a member
};

inline Inspection no_view() {
  Inspection response;
  response.digest.status = ViewPageStatus::missing;
  return response;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_INSPECTION_H_
