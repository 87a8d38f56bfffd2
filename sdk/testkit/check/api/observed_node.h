// A temporary greyd with the plugin. The checks observe its metrics and its audit log, so they
// need not understand the plugin's responses, or know where it stores a key.
#ifndef GREY_TESTKIT_CHECK_API_OBSERVED_NODE_H_
#define GREY_TESTKIT_CHECK_API_OBSERVED_NODE_H_

#include <functional>
#include <list>
#include <string>

#include "check/greyd_run.h"
#include "connection.h"

namespace grey::testkit::api {

using Condition = std::function<bool()>;

// Skips the check if `sample` is empty. `name` is "read", "write" or "login".
void require_sample(const Job& job, const std::string& sample, const std::string& name);

// A method that fails ends the check.
class ObservedNode {
 public:
  // `config` has further top-level sections of the node's configuration.
  explicit ObservedNode(const Job& job, const std::string& config = "");

  // A connection to the plugin, open until disconnect_all().
  Connection& connect();
  void disconnect_all() { clients_.clear(); }
  // Sends a request to the HTTP API on such a connection, which greyd closes after its response.
  Connection& request_with_token(const std::string& method, const std::string& path,
                                 const std::string& token, const std::string& body = "");
  // Stops greyd, which must exit cleanly.
  void end();

  // Polls `condition` until it holds or the time has passed.
  bool within(uint64_t limit_ms, const Condition& condition);
  // Fails the check unless `condition` comes to hold within --patience.
  void expect(const Condition& condition, const std::string& failure);
  // The same, but runs `attempt` at once and then every second.
  void retry(const std::function<void()>& attempt, const Condition& condition,
             const std::string& failure);
  // Sends `request` until the service has completed one with `code`. Returns the last connection.
  Connection& expect_result(const std::string& request, const std::string& code,
                            const std::string& failure);

  // The sum of the metric's series that have this label.
  uint64_t metric(const std::string& name, const std::string& label = "");
  uint64_t results(const std::string& code);
  // Whether a denial in the audit log contains `text`.
  bool has_denial(const std::string& text);

  bool has_logged(const std::string& text) const { return greyd_.has_logged(text); }

  // Sends a POST to the HTTP API as an admin, or without `json` a GET. Returns the response.
  std::string administer(const std::string& path, const std::string& json = "");
  // Creates a token with the name of its role, and returns the secret.
  std::string create_token(const std::string& role);
  void enforce_access();

 private:
  std::string fetch(const std::string& address, const std::string& path, const std::string& json);

  const Job job_;
  GreydRun greyd_;
  std::list<Connection> clients_;
  std::string admin_token_;
};

}  // namespace grey::testkit::api

#endif  // GREY_TESTKIT_CHECK_API_OBSERVED_NODE_H_
