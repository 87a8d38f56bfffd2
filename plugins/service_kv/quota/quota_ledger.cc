#include "quota/quota_ledger.h"

#include <algorithm>

#include "layout/placement.h"

namespace grey::kv {

void QuotaLedger::set_limits(const QuotaLimits& limits, const ShardMap& map) {
  map_ = map;
  std::erase_if(accounts_, [&limits](const auto& each) { return !limits.contains(each.first); });
  for (const auto& [prefix, bytes] : limits) {
    Account& account = accounts_[prefix];
    account.limit_bytes = bytes;
    account.shards.resize(map.groups() - 1);
  }
}

void QuotaLedger::add(const UsageReport& report, uint64_t now_ns) {
  for (size_t i = 0; i < report.prefixes.size(); ++i) {
    const auto account = accounts_.find(report.prefixes[i]);
    if (account == accounts_.end()) continue;
    std::vector<Figure>& shards = account->second.shards;
    for (const UsageReport::Replica& replica : report.replicas) {
      if (replica.shard >= shards.size() || replica.bytes[i] == kUncounted) continue;
      const Figure reported{{replica.term, replica.index}, replica.bytes[i], now_ns};
      Figure& kept = shards[replica.shard];
      if (reported.position >= kept.position || now_ns >= kept.reported_ns + kFigureOutdatedNs) {
        kept = reported;
      }
    }
  }
}

std::vector<std::string> QuotaLedger::prefixes() const {
  std::vector<std::string> all;
  all.reserve(accounts_.size());
  for (const auto& [prefix, account] : accounts_) all.push_back(prefix);
  return all;
}

std::vector<QuotaStatus> QuotaLedger::statuses() const {
  std::vector<QuotaStatus> all;
  for (const auto& [prefix, account] : accounts_) {
    Sum total;
    for (uint32_t group = group_of_shard(0); group < map_.groups(); ++group) {
      if (map_.parent_of(group) == 0) total.add(sum_of(account, group));
    }
    all.push_back({prefix, account.limit_bytes, total.bytes, total.is_complete});
  }
  return all;
}

QuotaLedger::Sum QuotaLedger::sum_of(const Account& account, uint32_t group) const {
  Sum children{0, false};
  if (map_.has_ended(group)) {
    children = sum_of(account, map_.children_of(group));
    children.add(sum_of(account, map_.children_of(group) + 1));
  }
  const uint64_t own = account.shards[shard_of_group(group)].bytes;
  if (children.is_complete || own == kUncounted) return children;
  return {std::max(own, children.bytes), true};
}

}  // namespace grey::kv
