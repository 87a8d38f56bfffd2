// Lets a replica learn of its removal although all the members that it knows have left too.
//
// That happens to a node that was down while its groups moved on. Without a leader for a while, the
// replica sends a membership query to each connected node in turn. It does not know their replicas'
// ids, so it addresses the query to itself, which releases before 0.5.0 ignore.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_REMOVAL_PROBE_H_
#define GREY_CONSENSUS_RAFT_DRIVER_REMOVAL_PROBE_H_

#include <cstdint>
#include <variant>

#include "core/raft.h"
#include "driver/group_host.h"

namespace grey::raft {

class RemovalProbe {
 public:
  // Call periodically.
  void update(GroupHost* host, uint32_t group, const Raft& core, ReplicaId self) {
    const uint64_t now_ns = host->now().monotonic_ns;
    const uint64_t timeout_ns = host->options().election_timeout_ns;
    if (core.leader() != kNobody || core.removed() || due_ns_ == 0 ||
        core.configurations().latest().voters.empty()) {
      due_ns_ = now_ns + kPatienceInTimeouts * timeout_ns;
    }
    if (now_ns < due_ns_) return;
    due_ns_ = now_ns + timeout_ns;
    asked_node_ = host->next_connected(asked_node_);
    if (asked_node_ != 0)
      host->send(asked_node_, group, {self, self, core.term(), MembershipQuery{}});
  }

  // Addresses another replica's probe to `self`.
  static void readdress(Message* message, ReplicaId self) {
    const bool is_probe =
        message->to == message->from && std::holds_alternative<MembershipQuery>(message->body);
    if (is_probe) message->to = self;
  }

 private:
  static constexpr uint64_t kPatienceInTimeouts = 10;

  uint64_t due_ns_ = 0;
  uint32_t asked_node_ = 0;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_REMOVAL_PROBE_H_
