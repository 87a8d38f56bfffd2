// The consensus log as `greyctl fsck` and `repair` see it: what is wrong with each lane, what mends
// it, and how the storage engine's state stands to it.
#ifndef GREY_CONSENSUS_RAFT_UPKEEP_LOG_UPKEEP_H_
#define GREY_CONSENSUS_RAFT_UPKEEP_LOG_UPKEEP_H_

#include <string>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/maintenance.h"
#include "upkeep/lane_survey.h"

namespace grey::raft {

class LogUpkeep final : public InterfaceOf<Maintenance> {
 public:
  LogUpkeep(Object* owner, Host* host)
      : InterfaceOf<Maintenance>(owner), host_(host), record_(owner, this) {}

  // --- grey::Maintenance
  Status check(Examiner* examiner, ErrorText* error) noexcept override;
  Status repair(Examiner* examiner, ErrorText* error) noexcept override;

  LogRecord* record() { return &record_; }
  // As the last of these two has found them.
  const std::vector<LaneSurvey>& lanes() const { return lanes_; }

 private:
  class Record final : public InterfaceOf<LogRecord> {
   public:
    Record(Object* owner, LogUpkeep* upkeep) : InterfaceOf<LogRecord>(owner), upkeep_(upkeep) {}
    uint32_t node_number() noexcept override;
    uint32_t copies() noexcept override;
    LogFit compare(uint32_t group, uint64_t applied_index, uint64_t applied_term,
                   ByteView label) noexcept override;

   private:
    LogUpkeep* upkeep_;
  };

  // Reads all lanes; `examiner` is only told how far it is.
  Status survey(Examiner* examiner, ErrorText* error);
  uint32_t count_lanes();
  void tell_of_format(Examiner* examiner);
  void tell_of_lane(const LaneSurvey& lane, Examiner* examiner);
  Status mend(const LaneSurvey& lane, Examiner* examiner);
  Status begin_anew(const LaneSurvey& lane, Examiner* examiner);
  Status set_unlisted_aside(const LaneSurvey& lane, Examiner* examiner);

  Host* host_;
  Record record_;
  bool is_new_ = false;  // nothing was ever written, or nothing that counts
  std::string format_problem_;
  std::vector<LaneSurvey> lanes_;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_UPKEEP_LOG_UPKEEP_H_
