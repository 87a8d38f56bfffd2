// Adapts a batch to the plugins given with --consensus, --membership and --storage.
#ifndef GREY_TESTS_SIM_PLUGIN_PLAN_H_
#define GREY_TESTS_SIM_PLUGIN_PLAN_H_

#include <optional>
#include <string>

#include "batch.h"
#include "sim_options.h"

namespace grey::sim {

inline constexpr int kExitFailure = 1;
inline constexpr int kExitUsage = 64;

struct PlanError {
  int exit_code = kExitUsage;
  std::string message;
};

// Validates and probes the plugins, and sets the consensus traits in `options`. Also chooses the
// number of nodes, unless the user did. Prints what the runs will leave out.
std::optional<PlanError> plan_for_plugins(const Batch& batch, bool nodes_given,
                                          SimOptions* options);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_PLUGIN_PLAN_H_
