#include "backup/shard_comparison.h"

#include <algorithm>

namespace grey::kv {

void ShardComparison::record(uint32_t node, const Inspection& response) {
  responses_[node] = response;
  if (response.voters.empty() || response.configuration_index < configuration_index_) return;
  configuration_index_ = response.configuration_index;
  voters_ = response.voters;
}

const Inspection& ShardComparison::response_of(uint32_t node) const {
  static const Inspection none = no_view();
  const auto found = responses_.find(node);
  return found == responses_.end() ? none : found->second;
}

bool ShardComparison::missed_fence(uint32_t node) const {
  const Inspection& response = response_of(node);
  return response.detailed && response.digest.status == ViewPageStatus::missing &&
         (response.voters.empty() || response.applied_revision >= fence_revision_);
}

std::vector<uint32_t> ShardComparison::pending() const {
  std::vector<uint32_t> nodes = voters_;
  std::erase_if(nodes, [this](uint32_t node) {
    const ViewPageStatus status = response_of(node).digest.status;
    return status == ViewPageStatus::ok || status == ViewPageStatus::failed || missed_fence(node);
  });
  return nodes;
}

bool ShardComparison::needs_new_fence() const {
  return std::ranges::any_of(voters_, [this](uint32_t node) { return missed_fence(node); });
}

ShardVerdict ShardComparison::verdict() const {
  ShardVerdict out;
  for (const uint32_t node : voters_) {
    const Inspection& response = response_of(node);
    if (response.digest.status != ViewPageStatus::ok) {
      (response.corrupt ? out.corrupt : out.silent).push_back(node);
      continue;
    }
    out.differing.push_back(node);
    std::vector<uint32_t> same = voters_;
    std::erase_if(same,
                  [&](uint32_t other) { return response_of(other).digest != response.digest; });
    if (same.size() > out.agreeing.size()) out.agreeing = same;
  }
  for (const uint32_t node : out.agreeing) std::erase(out.differing, node);
  return out;
}

std::vector<uint32_t> ShardComparison::confirmed(std::vector<uint32_t> nodes) const {
  std::erase_if(nodes, [this](uint32_t node) { return !response_of(node).confirmed; });
  return nodes;
}

}  // namespace grey::kv
