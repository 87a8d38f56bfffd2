// Sums the replicas' reports into the usage of each quota. It does no I/O.
#ifndef GREY_SERVICE_KV_QUOTA_LEDGER_H_
#define GREY_SERVICE_KV_QUOTA_LEDGER_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "layout/quota_limits.h"
#include "layout/shard_map.h"
#include "quota/usage_report.h"

namespace grey::kv {

struct QuotaStatus {
  std::string prefix;
  uint64_t limit_bytes = 0;
  uint64_t used_bytes = 0;  // of the shards that have reported
  bool is_complete = true;  // all have

  bool exceeded() const { return used_bytes >= limit_bytes; }
};

// A shard's figure is that of its most advanced replica, and stays while no replica reports.
// After a split, the parent's last figure stands in until both children have one.
class QuotaLedger {
 public:
  // After this time without a report, a replica that is further behind may replace the figure. A
  // recovery or a repair can discard the entries that it was based on.
  static constexpr uint64_t kFigureOutdatedNs = 10'000'000'000;

  void set_limits(const QuotaLimits& limits, const ShardMap& map);
  // Ignores prefixes without a quota, and unknown shards.
  void add(const UsageReport& report, uint64_t now_ns);

  std::vector<std::string> prefixes() const;
  std::vector<QuotaStatus> statuses() const;  // in order of prefix

 private:
  struct Figure {
    std::pair<uint64_t, uint64_t> position;  // term and index
    uint64_t bytes = kUncounted;
    uint64_t reported_ns = 0;
  };
  struct Account {
    uint64_t limit_bytes = 0;
    std::vector<Figure> shards;  // by number, including those that are not live
  };
  struct Sum {
    uint64_t bytes = 0;
    bool is_complete = true;

    void add(Sum part) {
      bytes += part.bytes;
      is_complete = is_complete && part.is_complete;
    }
  };

  // Of the slots of a group that is live or has been split.
  Sum sum_of(const Account& account, uint32_t group) const;

  ShardMap map_;
  std::map<std::string, Account> accounts_;  // by prefix
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_QUOTA_LEDGER_H_
