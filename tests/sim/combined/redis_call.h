// Sends a pipeline to a node's Redis port, on a connection of its own.
#ifndef GREY_TESTS_SIM_COMBINED_REDIS_CALL_H_
#define GREY_TESTS_SIM_COMBINED_REDIS_CALL_H_

#include <functional>
#include <string>
#include <vector>

#include "sim_cluster.h"

namespace grey::sim {

using RedisCommand = std::vector<std::string>;
// Each reply in RESP2, as received. Commands whose outcome the client does not learn have none.
using RedisReplies = std::vector<std::string>;

// The client runs on a random node, and shares its fate. Calls `done` once, later.
void send_redis_pipeline(SimCluster* cluster, testkit::SimRandom* random,
                         const std::vector<RedisCommand>& commands,
                         std::function<void(const RedisReplies&)> done);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_COMBINED_REDIS_CALL_H_
