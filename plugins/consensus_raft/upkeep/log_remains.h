// What is left of the log where no other node has a copy, and how it begins anew without the rest.
#ifndef GREY_CONSENSUS_RAFT_UPKEEP_LOG_REMAINS_H_
#define GREY_CONSENSUS_RAFT_UPKEEP_LOG_REMAINS_H_

#include <vector>

#include "grey/accepted_loss.h"
#include "grey/glue/plugin.h"
#include "upkeep/log_upkeep.h"

namespace grey::raft {

class RemainingLog final : public InterfaceOf<LogRemains> {
 public:
  RemainingLog(Object* owner, Host* host, LogUpkeep* upkeep)
      : InterfaceOf<LogRemains>(owner), host_(host), upkeep_(upkeep) {}

  // --- grey::LogRemains
  Status read(RemainsReader* reader) noexcept override;
  Status begin_anew(const GroupOptions* groups, uint32_t count) noexcept override;

 private:
  Status begin_lane_anew(uint32_t lane, const std::vector<const GroupOptions*>& groups);

  Host* host_;
  LogUpkeep* upkeep_;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_UPKEEP_LOG_REMAINS_H_
