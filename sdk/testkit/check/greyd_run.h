// A greyd of one node that runs the plugin, in a process of its own.
#ifndef GREY_TESTKIT_CHECK_GREYD_RUN_H_
#define GREY_TESTKIT_CHECK_GREYD_RUN_H_

#include <sys/types.h>

#include <functional>
#include <string>

#include "engine.h"

namespace grey::testkit {

struct GreydSetup {
  bool with_http = false;  // also run the HTTP API, beside an API plugin
  std::string config;      // further top-level sections
};

bool has_option(const Job& job, std::string_view name, std::string_view type);

// Creates certificates in the job's directory, including CLIENT.crt and CLIENT.key. Returns the
// configuration of a node that accepts them, and also plaintext.
std::string create_tls_config(const Job& job, const std::string& client);

// Ends the check's process where greyd ends too early, or complains of the plugin.
class GreydRun {
 public:
  // Started, with `--check-plugins` and the shipped plugins beside it; the cluster serves.
  explicit GreydRun(const Job& job, GreydSetup setup = {});
  // Killed where end() was not called.
  ~GreydRun();

  // Where the plugin serves, as it says, such as "127.0.0.1:8080"; empty: nowhere.
  const std::string& address() const { return address_; }
  const std::string& http_address() const { return http_address_; }
  const std::string& metrics_address() const { return metrics_address_; }
  bool has_logged(const std::string& text) const { return !said(text).empty(); }
  void expect_alive();
  // Whether `done` comes to hold in time. greyd must stay alive meanwhile.
  bool poll_until(const std::function<bool()>& done, uint64_t limit_ms);
  // SIGTERM, which has to end it in good order.
  void end();

 private:
  bool adds_http() const;
  std::string find_address() const;
  std::string copy_plugin();
  std::string write_config();
  void start(const std::string& config);
  std::string log() const;
  // Of the log, the last line that holds `words`, from there on; empty: none.
  std::string said(const std::string& words) const;
  std::string last_words() const;
  bool has_ended(int* status);

  const Job job_;
  const GreydSetup setup_;
  const std::string log_file_;
  std::string address_;
  std::string http_address_;
  std::string metrics_address_;
  pid_t process_ = -1;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_GREYD_RUN_H_
