// Enforces access control, and keeps creating and revoking tokens.
#ifndef GREY_TESTS_SIM_COMBINED_TOKEN_OPERATOR_H_
#define GREY_TESTS_SIM_COMBINED_TOKEN_OPERATOR_H_

#include <boost/json/object.hpp>
#include <functional>
#include <string>

#include "sim_cluster.h"

namespace grey::sim {

// The other clients have no token, so `anonymous` is an administrator. The run fails if a Redis
// client writes with a token whose revocation all members have confirmed.
class TokenOperator {
 public:
  explicit TokenOperator(SimCluster* cluster);

  void start();
  void stop() { stopped_ = true; }

 private:
  using Changed = std::function<void(const boost::json::object& result)>;

  // After a failure, it starts over instead of calling `done`.
  void change(const std::string& action, const std::string& arguments, const Changed& done);
  void create_token();
  void revoke_token(const std::string& name, const std::string& secret);
  void try_external_tokens(const std::string& name);
  void try_token(const std::string& secret, const std::function<void(bool wrote)>& done);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  uint64_t tokens_ = 0;
  bool stopped_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_COMBINED_TOKEN_OPERATOR_H_
