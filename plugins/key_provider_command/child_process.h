// Runs a program with limits on its time and output.
#ifndef GREY_KEY_COMMAND_CHILD_PROCESS_H_
#define GREY_KEY_COMMAND_CHILD_PROCESS_H_

#include <string>
#include <vector>

#include "grey/glue/master_keys.h"
#include "grey/loop.h"
#include "spawn_program.h"

namespace grey::key_command {

struct Outcome {
  StatusCode code = StatusCode::ok;
  std::string problem;  // such as "exited with status 2"
};

// Blocks until the program exits. Its process group is killed at the timeout, or when `out` is
// full. Standard error that does not fit in `err` is discarded.
Outcome run_child(const std::vector<std::string>& command, const Variables& variables, Clock* clock,
                  uint64_t timeout_ns, SecretBuffer& out, SecretBuffer& err);

}  // namespace grey::key_command

#endif  // GREY_KEY_COMMAND_CHILD_PROCESS_H_
