// What a test's state machine keeps: what is durable of it, and what is being taken in.
#ifndef GREY_CONSENSUS_RAFT_TESTING_TEST_ENGINE_H_
#define GREY_CONSENSUS_RAFT_TESTING_TEST_ENGINE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "grey/state_machine.h"

namespace grey::raft::testing {

// Steps of an install, as protocols.md has them.
enum class InstallStep {
  none,
  importing,  // one chunk is imported
  imported,   // all are
  switched,   // not flushed yet: a crash may still lose it
  flushed,    // durable, and nobody has heard of it
};

struct TestEngine {
  struct State {
    AppliedState applied{0, 0};
    std::vector<std::string> commands;
    std::string label;  // of the snapshot installed last
  };
  // What is being taken in, beside the state in force.
  struct Import {
    AppliedState state{0, 0};
    std::string label;
    std::string bytes;
    uint32_t checksum = 0;
  };
  State now;
  State durable;
  Import import;
  Import durable_import;
  bool keep_all = false;      // everything applied is durable at once
  bool keep_imports = false;  // likewise everything imported
  bool keep_nothing = false;  // flushes succeed and nothing is durable, as in memory
  Status flush = ok_status();
  uint64_t state_bytes = 0;  // 0: the machine has no StateSize
  bool is_serving = true;

  bool revoke_views = false;
  uint32_t busy = 0;           // reads and writes of snapshots that are refused first
  uint64_t room = UINT64_MAX;  // bytes of an import from which on there is none for more
  bool fail_commit = false;
  Completion** held_write = nullptr;  // writes of an import are not answered but left here
  // The install that comes to this step goes no further and sets `stopped`.
  InstallStep stop_at = InstallStep::none;
  bool stopped = false;

  void crash() {
    now = durable;
    import = durable_import;
    stop_at = InstallStep::none;
    stopped = false;
  }
  bool stops(InstallStep step) {
    if (stop_at == step) stopped = true;
    return stopped;
  }
};

}  // namespace grey::raft::testing

#endif  // GREY_CONSENSUS_RAFT_TESTING_TEST_ENGINE_H_
