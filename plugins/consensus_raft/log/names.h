// How log lines and errors name groups and nodes. Internal numbers would mislead an operator: group
// 4 is shard 3, and member 4 may have any node id.
#ifndef GREY_CONSENSUS_RAFT_LOG_NAMES_H_
#define GREY_CONSENSUS_RAFT_LOG_NAMES_H_

#include <cstdint>
#include <string>

#include "grey/host.h"

namespace grey::raft {

// "shard 3" or "the control group".
std::string name_of_group(uint32_t group);

// The node id, or "member #4" for a peer that has not connected yet. Any thread.
std::string name_of_node(Host* host, uint32_t number);

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_NAMES_H_
