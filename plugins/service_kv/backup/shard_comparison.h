// Collects the responses of one shard's replicas at one fence and decides what they mean. No I/O.
#ifndef GREY_SERVICE_KV_SHARD_COMPARISON_H_
#define GREY_SERVICE_KV_SHARD_COMPARISON_H_

#include <map>
#include <utility>
#include <vector>

#include "backup/inspection.h"

namespace grey::kv {

// Every voter is in exactly one list.
struct ShardVerdict {
  std::vector<uint32_t> agreeing;   // the largest set with one digest
  std::vector<uint32_t> differing;  // readable, with another digest
  std::vector<uint32_t> corrupt;
  std::vector<uint32_t> silent;
};

class ShardComparison {
 public:
  ShardComparison() = default;
  // `expected` is a guess. It holds until a replica reports the group's own configuration, which
  // differs from the placement while the shard moves.
  ShardComparison(std::vector<uint32_t> expected, uint64_t fence_revision)
      : voters_(std::move(expected)), fence_revision_(fence_revision) {}

  void record(uint32_t node, const Inspection& response);
  // The result of InspectionStep::confirm.
  void confirm(uint32_t node, bool confirmed) { responses_[node].confirmed = confirmed; }

  // The voters that may still provide a digest.
  std::vector<uint32_t> pending() const;
  // Some voter has left, or has passed the fence by a snapshot. Only a new fence can compare it.
  bool needs_new_fence() const;
  ShardVerdict verdict() const;
  bool is_majority(const std::vector<uint32_t>& nodes) const {
    return nodes.size() > voters_.size() / 2;
  }
  // Those of `nodes` whose engine has verified its checksums.
  std::vector<uint32_t> confirmed(std::vector<uint32_t> nodes) const;

 private:
  const Inspection& response_of(uint32_t node) const;
  bool missed_fence(uint32_t node) const;

  std::vector<uint32_t> voters_;
  uint64_t fence_revision_ = 0;
  uint64_t configuration_index_ = 0;
  std::map<uint32_t, Inspection> responses_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_COMPARISON_H_
