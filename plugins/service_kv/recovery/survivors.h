// What the surviving replicas of one group can still do.
#ifndef GREY_SERVICE_KV_RECOVERY_SURVIVORS_H_
#define GREY_SERVICE_KV_RECOVERY_SURVIVORS_H_

#include <vector>

#include "recovery/survey.h"

namespace grey::kv {

// Points into the Survey that it was made from.
struct Survivors {
  std::vector<const SurveyedReplica*> replicas;  // in order of node number

  const SurveyedReplica* on(uint32_t node) const;
  // Whether one of them can win an ordinary election with the votes of the others.
  bool have_quorum() const;
  // False while a log may still change: a replica is starting, or has not yet lost its leader.
  bool settled() const;
  // The replica to recover from; null if none has usable data.
  const SurveyedReplica* best() const;
  // The others that can keep their data and follow `source`. The rest are rebuilt.
  std::vector<const SurveyedReplica*> followers_of(const SurveyedReplica& source) const;
  // Whether the replica is the best one or one of its followers.
  bool keeps(const SurveyedReplica& replica) const;
  // The highest replica id that any of them knows.
  uint64_t highest_id() const;
};

// Indexed by group.
std::vector<Survivors> survivors_by_group(const Survey& survey, uint32_t groups);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_SURVIVORS_H_
