// Keeps setting and deleting storage quotas on the other clients' keys, and checks their usage.
#ifndef GREY_TESTS_SIM_COMBINED_QUOTA_OPERATOR_H_
#define GREY_TESTS_SIM_COMBINED_QUOTA_OPERATOR_H_

#include <functional>
#include <string>

#include "sim_cluster.h"
#include "watch_checker.h"

namespace grey::sim {

// The limits are never reached, so the other clients' checks are unaffected.
class QuotaOperator {
 public:
  explicit QuotaOperator(SimCluster* cluster);

  void start();
  void stop() { stopped_ = true; }
  // After stop(), compares the usage that a random node reports with `store`. Returns what differs,
  // or "" once several comparisons in a row have agreed.
  std::string wind_up(const StoreContent& store, uint64_t keyspace_bytes);

 private:
  // `done` gets the body, or "" after a failure.
  void act(const std::string& action, const std::string& arguments,
           const std::function<void(const std::string&)>& done);
  void compare(const std::string& list, const StoreContent& store, uint64_t keyspace_bytes);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  std::string difference_ = "the quotas are not listed";
  uint32_t agreements_ = 0;
  bool is_listing_ = false;
  bool stopped_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_COMBINED_QUOTA_OPERATOR_H_
