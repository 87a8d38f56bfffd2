// Queues for a lock as greyctl lock does, and writes its fencing token while it holds the lock.
// It sometimes pauses for longer than its lease, and then continues to write.
#ifndef GREY_TESTS_SIM_LOCK_CONTENDER_H_
#define GREY_TESTS_SIM_LOCK_CONTENDER_H_

#include <optional>
#include <string>

#include "lease_client.h"
#include "txn_sender.h"
#include "watch_stream.h"

namespace grey::sim {

// Contenders write their tokens to keys with these prefixes, with and without a guard.
inline constexpr char kFencedPrefix[] = "fenced/";
inline constexpr char kUnfencedPrefix[] = "unfenced/";

class LockContender final : private WatchListener {
 public:
  LockContender(SimCluster* cluster, TxnSender* sender, LeaseClient* leases);

  // Contends again and again until stop().
  void start();
  void stop() { stopped_ = true; }
  bool idle() const { return idle_; }

 private:
  void opened() override {}
  bool events(const WatchBatch& batch) override;
  void synced() override;
  void ended(KvCode, const std::string&) override { stop_waiting(); }

  void enqueue();
  void inspect_queue();
  void wait_for(const std::string& predecessor);
  void stop_waiting();
  void write(uint64_t writes_left);
  void leave();

  SimCluster* cluster_;
  TxnSender* sender_;
  LeaseClient* leases_;
  testkit::SimRandom random_;
  LeasePtr lease_;
  std::string key_;
  uint64_t token_ = 0;  // the revision of `key_`
  std::optional<WatchStream> stream_;
  uint64_t waits_ = 0;
  bool predecessor_exists_ = false;
  bool stopped_ = false;
  bool idle_ = true;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_LOCK_CONTENDER_H_
