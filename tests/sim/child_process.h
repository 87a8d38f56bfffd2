// Runs simulated code in a process of its own, so that a crash or a hang does not end greysim.
#ifndef GREY_TESTS_SIM_CHILD_PROCESS_H_
#define GREY_TESTS_SIM_CHILD_PROCESS_H_

#include <functional>
#include <string>

namespace grey::sim {

// Returns what `body` returned in the child. Returns "" if the child could not be started, died or
// exceeded its time limit; a dying child prints the end of its trace.
std::string run_in_child(const std::function<std::string()>& body);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_CHILD_PROCESS_H_
