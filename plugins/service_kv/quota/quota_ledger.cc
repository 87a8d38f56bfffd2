#include "quota/quota_ledger.h"

namespace grey::kv {

void QuotaLedger::set_limits(const QuotaLimits& limits, uint32_t shards) {
  std::erase_if(accounts_, [&limits](const auto& each) { return !limits.contains(each.first); });
  for (const auto& [prefix, bytes] : limits) {
    Account& account = accounts_[prefix];
    account.limit_bytes = bytes;
    account.shards.resize(shards);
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
    QuotaStatus& status = all.emplace_back(QuotaStatus{prefix, account.limit_bytes});
    for (const Figure& figure : account.shards) {
      if (figure.bytes == kUncounted) {
        status.is_complete = false;
      } else {
        status.used_bytes += figure.bytes;
      }
    }
  }
  return all;
}

}  // namespace grey::kv
