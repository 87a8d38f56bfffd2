#include "backup/chain_check.h"

#include <algorithm>
#include <utility>

#include "backup/wording.h"
#include "repository/in_order.h"

namespace greyctl::backups {

std::string ChainCheck::find_damage(const Full& base, const Anchor& tip) {
  if (!base.anchor) return "";
  const Anchor anchor = *base.anchor;
  if (std::exchange(base_, base.stamp) != base.stamp) piece_counts_.clear();
  const Records records = list_chain_from(repository_.store(), base.cluster, anchor);
  const std::vector<bool> reachable = reachable_from(anchor, records);
  Records increments;
  bool reaches_tip = tip.id == anchor.id;
  for (size_t i = 0; i < records.size(); ++i) {
    if (!reachable[i] || !records[i].is_increment()) continue;
    increments.push_back(records[i]);
    reaches_tip = reaches_tip || records[i].stamp.id == tip.id;
  }
  if (!reaches_tip) {
    return missing_increment_text((increments.empty() ? base_ : increments.back().stamp).time_ms);
  }
  try {
    piece_counts_[base_] = repository_.manifest(object_name(base)).pieces;
    constexpr std::chrono::hours kLongestLead{1};
    const auto now = std::chrono::steady_clock::now();
    if (std::exchange(tip_id_, tip.id) != tip.id || covered_at_ < now) covered_at_ = now;
    if (covered_at_ > now + kLongestLead) return "";
    read_increments(base.cluster, anchor.chain, increments);
    read_piece(base.cluster);
  } catch (const CorruptObject& corrupt) {
    return corrupt.what();
  }
  return "";
}

void ChainCheck::count_download(size_t bytes) {
  covered_at_ += std::chrono::milliseconds(bytes * kDayMs / kIdleCheckBytesPerDay);
}

void ChainCheck::read_increments(const std::string& cluster, uint64_t chain,
                                 const Records& increments) {
  const size_t first = next_increment_ < increments.size() ? next_increment_ : 0;
  const size_t count = std::min(kIncrementsPerCheck, increments.size() - first);
  const auto load = [&](size_t i) {
    const ChainRecord entry{cluster, chain, increments[first + i]};
    return repository_.manifest(object_name(entry));
  };
  load_in_order(count, kSmallRequests, load, [&](size_t i, const Manifest& manifest) {
    count_download(manifest.tail.size());
    if (manifest.pieces != 0) piece_counts_[increments[first + i].stamp] = manifest.pieces;
  });
  // A growing chain must not keep the rotation at its end.
  next_increment_ = first + count < increments.size() ? first + count : 0;
}

void ChainCheck::read_piece(const std::string& cluster) {
  uint64_t number = next_piece_++;
  for (const auto& [stamp, count] : piece_counts_) {
    if (number < count) {
      count_download(repository_.get(object_name(Piece{cluster, stamp, number})).size());
      return;
    }
    number -= count;
  }
  next_piece_ = 0;
}

}  // namespace greyctl::backups
