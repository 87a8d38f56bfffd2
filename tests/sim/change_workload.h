// Writes for the watchers to see: puts, deletes, TTLs, touches and keys with leases, alone and in
// transactions of one or several shards.
#ifndef GREY_TESTS_SIM_CHANGE_WORKLOAD_H_
#define GREY_TESTS_SIM_CHANGE_WORKLOAD_H_

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "lease_client.h"
#include "txn_sender.h"
#include "watch_checker.h"

namespace grey::sim {

inline constexpr uint64_t kMostChangeTtlMs = 1'500;

class ChangeWorkload {
 public:
  ChangeWorkload(SimCluster* cluster, TxnSender* sender, LeaseClient* leases);

  // Sends one random write.
  void write();
  // Grants a lease for later writes, and releases it after a while.
  void add_lease();
  // Likewise, but the lease gets keys of its own, which stay attached until it ends.
  void add_lease_with_keys();
  // Releases a new lease while a transaction locks its key; see kUncommittedPrefix.
  void end_lease_under_lock();
  WatchScope choose_scope();
  // Fails the run if a value is stored with another lease or a shorter TTL than its writer gave.
  void check_lifetime(const KeyUpdate& update);

 private:
  struct Lifetime {
    LeaseId lease;
    uint64_t ttl_ms;
  };

  std::string attach_new_key(const LeaseId& lease);
  std::string choose_key();
  TxnCall::Operation choose_put(const std::string& key, const LeaseId& lease);
  TxnCall::Operation choose_operation(const std::string& key, const LeaseId& lease);
  uint64_t choose_ttl_ms();
  void send(const TxnCall& call, const LeaseId& lease);

  SimCluster* cluster_;
  TxnSender* sender_;
  LeaseClient* leases_;
  testkit::SimRandom random_;
  const uint64_t max_padding_;
  // One such watch makes the shards keep the history of all keys.
  const bool watches_everything_;
  std::vector<std::string> keys_;
  std::vector<std::string> prefixes_;
  std::string last_key_;
  std::deque<LeaseId> recent_leases_;          // some have ended
  std::map<std::string, Lifetime> lifetimes_;  // by value, without its padding
  uint64_t values_ = 0;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_CHANGE_WORKLOAD_H_
