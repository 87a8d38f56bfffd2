// How a request to a versioned keyspace is sent to a node.
#ifndef GREY_TESTS_SIM_KEYSPACE_KEYSPACE_CALL_H_
#define GREY_TESTS_SIM_KEYSPACE_KEYSPACE_CALL_H_

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "keyspace/keyspace_model.h"
#include "sim_cluster.h"

namespace grey::sim {

struct KeyspaceResponse {
  KvCode code = KvCode::unknown_outcome;
  KvKeyspaceStatus status{};
  std::vector<ModelResult> results = {};  // of ModelRequest::operations
  bool has_more = false;                  // of the last result
  std::set<int64_t> leases = {};          // of all items
};

using KeyspaceResponder = std::function<void(const KeyspaceResponse&)>;

// Asks a random node, and calls `done` once, later. One operation without a compare is sent by
// itself, so it can have any verb. So are several keep_alives.
void send_keyspace_call(SimCluster* cluster, testkit::SimRandom* random,
                        const std::string& keyspace, const ModelRequest& request,
                        KeyspaceResponder done);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_KEYSPACE_KEYSPACE_CALL_H_
