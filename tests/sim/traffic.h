// `greysim traffic`: counts the messages between the nodes of a fault-free cluster.
#ifndef GREY_TESTS_SIM_TRAFFIC_H_
#define GREY_TESTS_SIM_TRAFFIC_H_

#include <span>

namespace grey::sim {

// Takes the arguments after "traffic". Returns the exit status, or exits with it after a run.
int run_traffic(std::span<char*> arguments);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_TRAFFIC_H_
