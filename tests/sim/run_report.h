// What greysim prints about a failed run.
#ifndef GREY_TESTS_SIM_RUN_REPORT_H_
#define GREY_TESTS_SIM_RUN_REPORT_H_

#include "grey/testkit/sim_world.h"

namespace grey::sim {

// The last that happened, with fewer of the many calls of clients.
void print_story(const testkit::SimTrace& trace);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_RUN_REPORT_H_
