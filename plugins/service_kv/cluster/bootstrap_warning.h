// Checks whether a member's configuration would let it rejoin after the loss of its disk.
#ifndef GREY_SERVICE_KV_BOOTSTRAP_WARNING_H_
#define GREY_SERVICE_KV_BOOTSTRAP_WARNING_H_

#include <string>
#include <vector>

#include "layout/topology.h"

namespace grey::kv {

// What is wrong with this node's cluster.bootstrap_peers, with the remedy; empty if nothing is. An
// unrecognized entry may be another name for a member, so it causes no warning.
std::string bootstrap_warning(const std::vector<std::string>& peers, const Topology& topology);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BOOTSTRAP_WARNING_H_
