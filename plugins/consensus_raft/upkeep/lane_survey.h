// What is wrong with one lane of a log that nobody writes, and what mends it. Blocks, changes
// nothing.
#ifndef GREY_CONSENSUS_RAFT_UPKEEP_LANE_SURVEY_H_
#define GREY_CONSENSUS_RAFT_UPKEEP_LANE_SURVEY_H_

#include <optional>
#include <string>

#include "log/lane_recovery.h"

namespace grey::raft {

struct LaneSurvey {
  uint32_t lane = 0;
  std::string folder;
  bool gone = false;       // nothing of it can be read: it has to begin anew
  bool list_lost = false;  // the manifest is not whole, or not right: `manifest` is to be stored
  std::string list_problem;
  Manifest manifest;
  std::string doubt;    // see LaneOptions
  RecoveredLane found;  // with `manifest` and `doubt`; its groups are finished

  bool good() const { return !gone && !list_lost && found.damage.empty(); }
};

// `lanes`: how many the log has. Fails for a fault of the disk, and `incompatible` for what a newer
// version wrote. `permission_denied`: it cannot be decrypted with `keys`, which may be null.
Result<LaneSurvey> survey_lane(Files* files, DataKeys* keys, uint32_t lane, uint32_t lanes);

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_UPKEEP_LANE_SURVEY_H_
