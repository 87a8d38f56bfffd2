// Sends the requests of the transaction clients. Some writes get a session and are retried through
// other nodes, also while an earlier attempt is still running.
#ifndef GREY_TESTS_SIM_TXN_SENDER_H_
#define GREY_TESTS_SIM_TXN_SENDER_H_

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "sim_cluster.h"
#include "txn_call.h"

namespace grey::sim {

class TxnSender {
 public:
  struct Counts {
    uint64_t started = 0;
    uint64_t unknown = 0;
    uint64_t refused = 0;
    uint64_t settled = 0;    // by a retry after an unknown outcome
    uint64_t committed = 0;  // transactions that write
  };

  // Its session ids follow `session_base`, and must not meet those of another sender.
  explicit TxnSender(SimCluster* cluster, uint64_t session_base = 0);

  // Calls `done` once, later. A request is refused if the chosen node already has many in flight,
  // so a stalled node or a locked key does not stop the other requests.
  void send(TxnCall call, TxnResponder done);
  bool idle() const { return in_flight_ == 0; }
  const Counts& counts() const { return counts_; }

  // Called when a node receives a transaction that writes.
  std::function<void(uint32_t machine)> on_submit;

 private:
  struct Request {
    TxnCall call;
    TxnResponder done;
    uint64_t retry_until_ns = 0;
    uint32_t attempt = 0;
    bool in_doubt = false;
  };
  using RequestPtr = std::shared_ptr<Request>;

  void attempt(const RequestPtr& request);
  void deliver(SimDaemon* daemon, const RequestPtr& request, const TxnResponder& respond);
  void attempt_ended(const RequestPtr& request, const TxnResponse& response);
  void finish(const Request& request, const TxnResponse& response);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  Counts counts_;
  uint64_t in_flight_ = 0;
  std::map<std::pair<const SimDaemon*, bool>, uint32_t> load_;  // by node, and whether they write
  uint64_t sessions_;
  std::vector<std::pair<uint64_t, uint64_t>> idle_sessions_;  // with their last serials
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_TXN_SENDER_H_
