// One attempt to acquire and keep a lock, with one lease.
#ifndef GREY_CLI_COORDINATION_CONTENDER_H_
#define GREY_CLI_COORDINATION_CONTENDER_H_

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "api.h"
#include "coordination/claim.h"
#include "coordination/file_descriptor.h"

namespace greyctl {

struct Candidacy {
  std::string prefix;  // From lock_prefix().
  std::string value;
  std::chrono::milliseconds ttl{0};
};

// All requests run on two threads of its own, so that its owner never waits for the network: one
// thread goes through the queue and then watches the key, and the other renews the lease.
class Contender {
 public:
  // Unless `is_patient`, it fails like any other command if the cluster is unavailable before it
  // has a place in the queue.
  Contender(const Api& api, Candidacy candidacy, bool is_patient);
  ~Contender() { stop(); }
  Contender(const Contender&) = delete;
  Contender& operator=(const Contender&) = delete;

  // Readable when the claim has changed since the last call of claim().
  int changes_fd() const { return changes_.get(); }
  Claim claim();

  // Stops the threads and revokes the lease, which deletes the key. Throws Failure if it is not
  // known to have ended.
  void release();

 private:
  void stop();
  void run_thread(void (Contender::*work)());
  void contend();
  void join_queue();
  std::optional<Ticket> wait_for_turn();
  void wait_until_changed(const Ticket& ticket);
  bool watch_for_change(const Ticket& ticket);
  void keep_alive();
  void insist(const std::function<void()>& attempt);
  void update(const std::function<void(Claim&)>& change);

  const Candidacy candidacy_;
  const FileDescriptor changes_;
  std::mutex mutex_;
  Claim claim_;  // Guarded by mutex_.

  // Set by queue_thread_ before it starts keep_alive_thread_.
  Lease granted_;
  std::optional<LeaseRenewer> renewer_;
  std::stop_source stop_;
  const std::unique_ptr<Api> api_;
  bool is_patient_;
  std::thread keep_alive_thread_;
  std::thread queue_thread_;
};

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_CONTENDER_H_
