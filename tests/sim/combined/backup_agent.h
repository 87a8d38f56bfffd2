// Takes continuous backups through random nodes, and compares each restore point with a full backup
// at the same cut.
#ifndef GREY_TESTS_SIM_COMBINED_BACKUP_AGENT_H_
#define GREY_TESTS_SIM_COMBINED_BACKUP_AGENT_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "backup_call.h"
#include "combined/cut_recorder.h"

namespace grey::sim {

// It loses some responses, stays away for a while, and in some seeds overruns the journal's limits.
class BackupAgent {
 public:
  // Must exist before any entry is applied.
  BackupAgent(SimCluster* cluster, ChangeObserver* truth);

  void start();
  // It goes on until one more restore point has been checked.
  void stop() { stopping_ = true; }
  // Returns what is still missing, or "".
  std::string wind_up() const { return done_ ? "" : "continuous backup makes no restore point"; }

 private:
  struct Base {
    std::string file;
    size_t first_increment;  // to be merged with it
  };

  void break_hold(uint32_t shard);
  void step();
  void request(KvChainVerb verb);
  void received(KvChainVerb verb, uint64_t sent_at, const ChainResponse& response);
  void check_newest_point();

  SimCluster* cluster_;
  testkit::SimRandom random_;
  CutRecorder cuts_;
  KvChainRequest request_{};
  std::vector<std::string> increments_;
  kv::FenceId newest_{};  // of the increments
  std::optional<Base> base_;
  bool stopping_ = false;
  bool done_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_COMBINED_BACKUP_AGENT_H_
