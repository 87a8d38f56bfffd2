// Compares the replicas of every shard at one index of its log, in order of their slots.
// A shard that splits before its comparison has ended is replaced by its children.
#ifndef GREY_SERVICE_KV_VERIFICATION_H_
#define GREY_SERVICE_KV_VERIFICATION_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "backup/shard_comparison.h"
#include "layout/placement.h"
#include "layout/topology.h"
#include "request/router.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// What a verification asks for. On loop 0.
class VerificationHost {
 public:
  virtual void lease(const FenceId& fence, uint64_t duration_ns) = 0;

 protected:
  ~VerificationHost() = default;
};

// Only a run that an operator has requested replaces a readable replica.
enum class VerifyTrigger { schedule, request };

// On loop 0.
class Verification final : public std::enable_shared_from_this<Verification>,
                           private OperationSink {
 public:
  Verification(Host* host, Router* router, PeerRpc* rpc, VerificationHost* checks,
               VerifyTrigger trigger);

  void start() { next_shard(); }
  // About five times a second.
  void tick();
  // Ends it where it is.
  void end() {
    over_ = true;
    in_flight_.clear();
  }
  VerifyTrigger trigger() const { return trigger_; }
  bool over() const { return over_; }

  // {"state":"running"|"done","started_at_ms","shards":{"total","checked","equal","different",
  // "unknown"},"findings":[...]}
  std::string json() const;

 private:
  struct Finding {
    uint32_t shard = 0;
    bool different = false;       // else unknown
    std::vector<uint32_t> nodes;  // that are in the minority, or have not answered
    std::string why;
  };

  const Topology& topology() const { return *router_->current_topology(); }
  bool reachable(uint32_t node) const;
  uint32_t shard() const { return shard_of_group(group_); }
  bool has_split() const { return topology().map.has_ended(group_); }
  void next_shard();
  void operation_done(Operation* operation) noexcept override;
  void begin_step(InspectionStep step, std::vector<uint32_t> nodes);
  void ask(const std::vector<uint32_t>& nodes);
  void inspected(uint32_t node, const Inspection& response);
  void notify(InspectionStep step, const std::vector<uint32_t>& nodes);
  void end_step();
  void compared();
  void resolve_difference();
  void finish_shard(const std::string& difference);
  void found(bool different, std::vector<uint32_t> nodes, std::string why);
  void release_fence();

  Host* host_;
  Router* router_;
  PeerRpc* rpc_;
  VerificationHost* checks_;
  const VerifyTrigger trigger_;
  const uint64_t started_ms_;
  std::shared_ptr<Verification> self_;  // while an operation is under way
  uint32_t checked_ = 0;                // shards
  uint32_t next_slot_ = 0;              // the slots before it are checked
  uint32_t group_ = 0;                  // that is looked at
  uint32_t end_slot_ = 0;               // of that group
  uint32_t attempts_ = 0;               // fences proposed for it
  FenceId fence_{};
  bool fenced_ = false;  // otherwise tick() proposes the next fence
  uint64_t leased_ns_ = 0;
  ShardComparison comparison_;
  InspectionStep step_ = InspectionStep::compare;
  uint64_t step_began_ns_ = 0;
  std::vector<uint32_t> pending_;           // nodes whose response this step needs
  std::map<uint32_t, PeerRpc::Call> in_flight_;  // by node
  size_t replaced_ = 0;                          // replicas, in this step
  uint32_t equal_ = 0;
  uint32_t different_ = 0;
  std::vector<Finding> findings_;
  bool over_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERIFICATION_H_
