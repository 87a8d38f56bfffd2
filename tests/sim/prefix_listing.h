// A linearizable listing of a prefix, with values and revisions.
#ifndef GREY_TESTS_SIM_PREFIX_LISTING_H_
#define GREY_TESTS_SIM_PREFIX_LISTING_H_

#include <functional>
#include <optional>
#include <string>

#include "sim_cluster.h"
#include "watch_checker.h"

namespace grey::sim {

using ListingResponder = std::function<void(const std::optional<StoreContent>&)>;

// Asks a random node. Calls `done` once, later, without content if the request fails.
void list_prefix(SimCluster* cluster, testkit::SimRandom* random, const std::string& prefix,
                 ListingResponder done);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_PREFIX_LISTING_H_
