// Finds out what the given plugins support, by starting a cluster without faults.
#ifndef GREY_TESTS_SIM_PLUGIN_PROBE_H_
#define GREY_TESTS_SIM_PLUGIN_PROBE_H_

#include <cstdint>
#include <string>

#include "sim_options.h"

namespace grey::sim {

struct Probe {
  enum class Outcome {
    started,
    unsupported,  // the consensus plugin refuses groups with this many replicas
    unusable,     // a plugin cannot be loaded or started
    failed,       // a plugin crashed or hung, or the groups did not form
  };

  Outcome outcome = Outcome::failed;
  std::string problem;     // unless started
  ConsensusTraits traits;  // if started
};

// Runs in a child process. The result does not depend on the seed or the workload in `options`, so
// the replay of a seed finds the same traits.
Probe probe_plugins(const SimOptions& options, uint32_t nodes);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_PLUGIN_PROBE_H_
