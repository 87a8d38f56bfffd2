// Transfers between accounts in different shards. The accounts start at 0 and have a credit limit,
// so every atomic read and every backup must find a total of 0 and no account below its limit.
#ifndef GREY_TESTS_SIM_BANK_WORKLOAD_H_
#define GREY_TESTS_SIM_BANK_WORKLOAD_H_

#include <array>
#include <string>

#include "txn_sender.h"

namespace grey::sim {

class BankWorkload {
 public:
  // Its keys start with `prefix`.
  BankWorkload(SimCluster* cluster, TxnSender* sender, std::string prefix);

  // Sends one random request.
  void step();
  // Reads all accounts, and compares each with the outcomes of its transfers. No transfer may be in
  // flight. Sets audited() if the read succeeds.
  void audit();
  bool audited() const { return audited_; }
  // From now on the cluster may lose writes.
  void stop_checking() { checking_ = false; }

 private:
  static constexpr size_t kAccounts = 6;
  using Balances = std::array<int64_t, kAccounts>;

  std::string key_of(size_t account) const;
  void transfer(int successors = 0);  // each follows the response to the one before
  void book(size_t account, int64_t amount, bool certain);
  void read_balances(const std::function<void(const Balances&)>& done);
  void check_backup();
  void check_total(const std::string& source, const Balances& balances);

  SimCluster* cluster_;
  TxnSender* sender_;
  const std::string prefix_;
  testkit::SimRandom random_;
  // The balances differ by the transfers of unknown outcome.
  Balances lowest_{};
  Balances highest_{};
  bool audited_ = false;
  bool checking_ = true;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_BANK_WORKLOAD_H_
