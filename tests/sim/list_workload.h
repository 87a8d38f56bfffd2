// Transactions that append to lists, mixed with atomic reads and single-key requests on the same
// keys. It records the history that serializability.h checks.
//
// A lease is a list with a short TTL. It is created once and used only after that is acknowledged,
// so a missing lease has expired. The history shows the expiry as a put of unknown outcome.
#ifndef GREY_TESTS_SIM_LIST_WORKLOAD_H_
#define GREY_TESTS_SIM_LIST_WORKLOAD_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "txn_history.h"
#include "txn_sender.h"

namespace grey::sim {

class ListWorkload {
 public:
  // Its keys start with `prefix`.
  ListWorkload(SimCluster* cluster, TxnSender* sender, std::string prefix);

  // Sends one random request.
  void step();
  // Reads some of the lists that no earlier audit has read.
  void audit();
  bool audited() const { return unaudited_.empty(); }
  // Requests in flight have an unknown outcome.
  const TxnHistory& history() const { return history_; }

 private:
  // A request, and what each branch implies about the compared key.
  struct Draft {
    TxnCall call;
    std::optional<ListRead> if_held;
    std::optional<ListRead> if_not_held;
  };

  std::string key_of(size_t slot) const;
  std::vector<size_t> pick_slots(size_t count);
  // One of the `newest` leases, or null.
  const std::string* pick_lease(size_t newest);
  TxnCall::Operation write_to(KvTxnVerb verb, size_t slot);
  std::string next_element();

  void append();
  void guard_by_revision(size_t slot, Draft* draft);
  void use_lease(size_t slot, Draft* draft);
  void read_atomically();
  void read_one();
  void put();
  void create_lease();
  void advance_lease_clock();

  void send(const Draft& draft, const TxnResponder& done = {});
  size_t record(const std::vector<TxnCall::Operation>& branch, const std::optional<ListRead>& read);
  void complete(const std::vector<TxnCall::Operation>& branch, const TxnResponse& response,
                HistoryTxn* txn);
  ListRead absence_of(const std::string& key) const;

  SimCluster* cluster_;
  TxnSender* sender_;
  const std::string prefix_;
  const TxnFocus focus_;
  testkit::SimRandom random_;
  TxnHistory history_;
  uint64_t elements_ = 0;
  std::vector<uint64_t> writes_;  // by slot; a slot moves to a new key before its list gets long
  std::map<std::string, ListRead> last_seen_;
  std::vector<std::string> leases_;
  uint64_t next_lease_ns_ = 0;
  std::map<std::string, uint64_t> expiries_;  // by lease: the element that stands for its absence
  std::set<std::string> unaudited_;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_LIST_WORKLOAD_H_
