// Runs lease steps at their shards. The steps of one loop iteration share log entries.
#ifndef GREY_SERVICE_KV_LEASE_CALLS_H_
#define GREY_SERVICE_KV_LEASE_CALLS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <tuple>
#include <vector>

#include "layout/shard_map.h"
#include "request/internal_calls.h"
#include "shard/lease_command.h"

namespace grey::kv {

// The group of the lease's home shard.
uint32_t home_of(const LeaseId& id, const ShardMap& map);
// The groups besides the home that can have keys of a lease whose home lists these groups. One that
// has been split stands for its descendants.
std::set<uint32_t> reference_groups(const LeaseId& id, std::span<const uint32_t> listed,
                                    const ShardMap& map);

// The result is set only with `ok`.
struct LeaseReply : LeaseResult {
  KvCode code = KvCode::ok;
  const char* message = "";
  bool may_be_applied = false;  // with kMoved: an attempt before the split may have been

  bool is(LeaseOutcome expected) const { return code == KvCode::ok && outcome == expected; }
};

// On one loop. Callbacks never run inside the call.
class LeaseCalls {
 public:
  using Done = std::function<void(const LeaseReply&)>;

  explicit LeaseCalls(InternalCalls* calls) : calls_(calls) {}

  void call(uint32_t group, LeaseStep step, uint64_t deadline_ns, Done done);
  // Likewise for jobs, at the cost of a frame.
  Async<LeaseReply> ask(uint32_t group, LeaseVerb verb, LeaseId id, uint64_t amount,
                        uint64_t deadline_ns);

  // For the leader of `group`, whose reference to the lease is due: asks the home, and then extends
  // or ends the reference. If either step fails, the reference becomes due again.
  void check_reference(uint32_t group, const LeaseId& id, const ShardMap& map);
  // Ends the lease in `group`, without waiting. If that fails, the group's own timer ends it later.
  void end(uint32_t group, const LeaseId& id, const ShardMap& map);

 private:
  struct Batch {
    std::vector<LeaseStep> steps;
    std::vector<Done> done;
    uint64_t deadline_ns = UINT64_MAX;
  };
  // The group, whether the steps can be repeated, and their approximate deadline.
  using BatchKey = std::tuple<uint32_t, bool, uint64_t>;

  void send(const BatchKey& key, Batch batch);
  Async<> follow_home(uint32_t group, LeaseId id, uint32_t home);

  InternalCalls* const calls_;
  std::map<BatchKey, Batch> batches_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_CALLS_H_
