// A recovery plan and its JSON form (docs/formats/recovery-plan.md).
#ifndef GREY_SERVICE_KV_RECOVERY_PLAN_H_
#define GREY_SERVICE_KV_RECOVERY_PLAN_H_

#include <boost/json/object.hpp>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "recovery/survey.h"

namespace grey::kv {

using LostMembers = std::map<uint32_t, std::string>;  // node ids by member number

// What a split means for the keys of a recovered group.
enum class SplitData : uint8_t {
  own,         // nothing
  unused,      // a child whose writes, if it had any, are within the loss reported for its parent
  reloaded,    // a child that gets its parent's keys again, as of the split
  damaged,     // the same, but that erases an unusable replica, which may have later writes
  incomplete,  // a child that lacks keys and has no parent, or the lost parent of such a child
  replaced,    // a lost parent whose children are complete
};

// How one group without a quorum is recovered.
struct PlannedGroup {
  uint32_t group = 0;
  bool recreate = false;  // no usable replica is left, so it can only start again empty
  std::string source;     // the node whose replica becomes the leader
  LogEnd last;            // of that replica

  // What may be missing. 0 means unknown.
  uint64_t complete_until_ms = 0;  // every write acknowledged by then is kept
  uint64_t last_entry_ms = 0;      // a hint, given when there is no such proof
  uint64_t missing_entries = 0;    // known to have been committed after `last`
  SplitData data = SplitData::own;
  uint64_t unconfirmed_entries = 0;  // those up to `last` that are not known to be committed

  bool is_loaded_by_parent() const {
    return data == SplitData::unused || data == SplitData::reloaded || data == SplitData::damaged;
  }
  // Unless it is a parent.
  bool needs_accept_empty() const {
    return recreate && data != SplitData::unused && data != SplitData::reloaded;
  }
};

struct RecoveryPlan {
  std::string cluster_id;
  uint64_t epoch = 0;  // see shard/revision.h
  LostMembers lost;
  std::vector<PlannedGroup> groups;  // ascending, so the control group is first
  std::vector<std::string> warnings;
  // Those that are copying, or that some survivor does not know in this phase. The node that knew
  // better may have its control replica replaced before the recovery is recorded.
  Splits splits = {};
};

// Identifies what the plan does. It guards against mistakes and is not a signature.
std::string plan_digest(const RecoveryPlan& plan);
// A few sentences on what may be missing after the plan is applied.
std::string loss_report(const RecoveryPlan& plan);

boost::json::object plan_to_json(const RecoveryPlan& plan);
// Nothing if the value is not a plan or does not match its own digest.
std::optional<RecoveryPlan> plan_from_json(const boost::json::value& value);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_PLAN_H_
