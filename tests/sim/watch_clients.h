// The watchers, writers, lease holders and lock contenders of a run, with their final checks.
#ifndef GREY_TESTS_SIM_WATCH_CLIENTS_H_
#define GREY_TESTS_SIM_WATCH_CLIENTS_H_

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "change_workload.h"
#include "combined/backup_agent.h"
#include "combined/feed_checker.h"
#include "combined/folder_lister.h"
#include "combined/quota_operator.h"
#include "combined/redis_workload.h"
#include "combined/retry_workload.h"
#include "combined/token_operator.h"
#include "combined/upgrade_operator.h"
#include "keyspace/keyspace_workload.h"
#include "keyspace/lease_limit_client.h"
#include "keyspace/range_deleter.h"
#include "lock_contender.h"
#include "watch_client.h"

namespace grey::sim {

class WatchClients {
 public:
  // Must exist before any entry is applied.
  WatchClients(SimCluster* cluster, ChangeObserver* truth);

  // Writes until stop(), and watches until wind_up() has succeeded.
  void start();
  void stop();
  const TxnSender::Counts& counts() const { return sender_.counts(); }
  // In some seeds, makes all shards unavailable for longer than a lease, early in the next
  // `length_ns`.
  void plan_outage(uint64_t length_ns);

  // In between, requests continue and most checks are suspended.
  void expect_data_loss();
  void end_data_loss();

  // After stop(), advances the comparison of the watchers with the store. Returns what is still
  // missing, or "".
  std::string wind_up();

 private:
  void repeat(uint64_t mean_pause_us, const std::function<void()>& action);
  void check_fence(const KeyUpdate& update);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  ChangeObserver* truth_;
  TxnSender sender_;
  LeaseClient leases_;
  ChangeWorkload workload_;
  std::optional<RedisWorkload> redis_;
  std::optional<TokenOperator> tokens_;
  std::optional<FolderLister> folders_;
  std::optional<FeedChecker> feed_;
  std::optional<QuotaOperator> quotas_;
  std::optional<BackupAgent> backups_;
  std::optional<RetryWorkload> retries_;
  std::optional<UpgradeOperator> upgrade_;
  std::deque<KeyspaceWorkload> keyspaces_;
  std::optional<RangeDeleter> deleter_;
  std::optional<LeaseLimitClient> lease_limit_;
  std::deque<WatchClient> watchers_;
  std::deque<LockContender> contenders_;
  std::map<std::string, uint64_t> fences_;  // the highest token written, by key
  std::optional<StoreContent> store_;
  bool lists_store_ = false;
  bool may_lose_writes_ = false;
  bool stopped_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_WATCH_CLIENTS_H_
