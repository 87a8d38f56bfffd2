// The control state as the committed transactions of the control group make it, worked out beside
// the service's own state machine.
#ifndef GREY_TESTS_SIM_CONTROL_REPLAY_H_
#define GREY_TESTS_SIM_CONTROL_REPLAY_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "layout/control_state.h"

namespace grey::sim {

class ControlReplay {
 public:
  using Entries = std::vector<std::pair<AppliedState, std::string>>;

  // The next entry of the control group. True: the state has changed.
  bool apply(AppliedState position, ByteView command);
  // Undoes the entries after `index`, and returns them.
  Entries rewind(uint64_t index);
  // Of revision 0 until the cluster is founded.
  const kv::ControlState& state() const { return state_; }
  // Why what was written cannot be read, or "".
  const std::string& problem() const { return problem_; }

 private:
  struct Record {
    uint64_t revision = 0;
    std::string value;
  };

  void decode();

  std::map<std::string, Record> records_;                  // by key
  Entries log_;                                            // the entries that changed a record
  kv::ControlState state_;
  std::string problem_;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_CONTROL_REPLAY_H_
