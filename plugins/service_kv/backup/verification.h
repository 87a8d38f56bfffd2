// Compares the replicas of every shard at one index of its log, in order of their slots.
// A shard that splits before its comparison has ended is replaced by its children.
#ifndef GREY_SERVICE_KV_VERIFICATION_H_
#define GREY_SERVICE_KV_VERIFICATION_H_

#include <optional>
#include <string>
#include <vector>

#include "backup/frozen_views.h"
#include "backup/shard_comparison.h"
#include "backup/verify_ledger.h"
#include "layout/placement.h"
#include "layout/topology.h"
#include "request/router.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// On loop 0.
class Verification {
 public:
  // One run of the round that `progress` describes. It reports to `ledger`.
  Verification(Scope* parent, RouterShared* shared, FrozenViews* views, VerifyLedger* ledger,
               const VerifyProgress& progress, VerifyTrigger trigger);

  // A job of the parent scope.
  Async<> run();
  // Ends it where it is.
  void end() { scope_.stop(); }
  VerifyTrigger trigger() const { return trigger_; }
  bool over() const { return scope_.stopping(); }

  // {"state":"running"|"done","started_at_ms","shards":{"total","checked","equal","different",
  // "unknown"},"findings":[...]}
  std::string json() const;

 private:
  struct Step;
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
  void catch_up();
  bool skip_shard();
  Async<std::optional<std::string>> compare_shard(bool may_repeat);
  Async<std::string> resolve_difference(ShardVerdict verdict);
  Async<size_t> run_step(InspectionStep kind, std::vector<uint32_t> nodes);
  Async<> ask(Step* step, uint32_t node);
  void notify(InspectionStep step, const std::vector<uint32_t>& nodes);
  void record_shard(const std::string& difference);
  void found(bool different, std::vector<uint32_t> nodes, std::string why);

  Scope scope_;
  Host* host_;
  Router* router_;
  PeerRpc* rpc_;
  FrozenViews* views_;
  VerifyLedger* ledger_;
  const VerifyTrigger trigger_;
  const bool is_repeat_;  // an earlier run of the round has reached the last shard
  const uint64_t run_;
  VerifyProgress progress_;
  uint32_t next_slot_ = 0;  // the slots before it are checked
  uint32_t group_ = 0;      // that is looked at
  FenceId fence_{};
  uint64_t leased_ns_ = 0;
  ShardComparison comparison_;
  uint32_t checked_ = 0;  // shards
  uint32_t equal_ = 0;
  uint32_t different_ = 0;
  std::vector<Finding> findings_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERIFICATION_H_
