// What the parts of one replica share. They all run on the group's loop.
#ifndef GREY_LIBRAFT_CONTEXT_H_
#define GREY_LIBRAFT_CONTEXT_H_

#include <algorithm>
#include <functional>
#include <map>
#include <vector>

#include "entry.h"
#include "grey/consensus.h"
#include "grey/glue/plugin.h"

namespace libraft {

inline constexpr uint64_t kNsPerMs = 1'000'000;
inline constexpr uint64_t kRetryNs = 50 * kNsPerMs;

struct Context {
  grey::Host* host;
  grey::Loop* loop;
  grey::StateMachine* machine;
  uint32_t group;
  uint32_t write_quorum;
  uint32_t read_quorum;
  std::function<void()> wake;  // schedules Replica::step()
  std::function<void(const char* what, Status)> fail;

  uint64_t election_ns = host->config()->duration_ns("consensus.election_timeout", 1000 * kNsPerMs);
  uint64_t heartbeat_ns =
      host->config()->duration_ns("consensus.heartbeat_interval", 150 * kNsPerMs);
  // Membership is fixed, so a node number identifies a replica.
  uint32_t self = 0;  // 0: an empty replica
  std::vector<uint32_t> peers{};
  std::map<uint32_t, uint64_t> heard_ns{};

  uint64_t now_ns() const { return loop->now_ns(); }

  size_t quorum(size_t requested) const {
    const size_t voters = peers.size() + 1;
    return std::clamp(requested, voters / 2 + 1, voters);
  }

  bool active(uint32_t node) const {
    const auto heard = heard_ns.find(node);
    return node == self || (heard != heard_ns.end() && now_ns() - heard->second < election_ns);
  }

  bool reaches_quorum(size_t requested) const {
    size_t count = 1;
    for (const uint32_t peer : peers) count += active(peer) ? 1 : 0;
    return count >= quorum(requested);
  }
};

}  // namespace libraft

#endif  // GREY_LIBRAFT_CONTEXT_H_
