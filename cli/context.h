// What a running command has at hand: its arguments, its streams and the API.
#ifndef GREY_CLI_CONTEXT_H_
#define GREY_CLI_CONTEXT_H_

#include <cstdint>
#include <istream>
#include <memory>
#include <optional>
#include <ostream>
#include <string>

#include "api.h"
#include "arguments.h"
#include "endpoint.h"
#include "terminal_json.h"

namespace greyctl {

// The process around a command, replaceable in tests.
struct Environment {
  std::istream& in;
  std::ostream& out;
  std::ostream& err;
  bool out_is_terminal = false;
  EnvironmentLookup variable;
  bool in_is_terminal = false;
  bool err_is_terminal = false;
};

// Not thread-safe. Refers to the arguments and the environment it was made with.
class Context {
 public:
  // `arguments` must name a command. Throws Failure with the command's usage_exit_code when a
  // common flag has a value that it cannot have.
  Context(const Arguments& arguments, const Environment& environment);

  std::ostream& out() const;
  std::istream& in() const { return environment_.in; }
  std::ostream& err() const { return environment_.err; }
  bool json() const { return json_; }
  bool colour() const { return colour_; }
  bool out_is_terminal() const { return environment_.out_is_terminal; }
  bool in_is_terminal() const { return environment_.in_is_terminal; }
  bool err_is_terminal() const { return environment_.err_is_terminal; }
  const char* variable(const char* name) const { return environment_.variable(name); }
  // Of the node on this machine.
  std::string config_path() const { return greyctl::config_path(environment_.variable); }

  const Command& command() const { return *arguments_.command; }
  bool is_dry_run() const { return has("dry-run"); }
  // The field "changed" of the JSON result; unset if the command only reads.
  std::optional<bool> changed() const { return changed_; }
  void set_changed(bool changed) { changed_ = changed; }

  const std::vector<std::string>& values() const { return arguments_.values; }
  const std::vector<std::string>& program() const { return arguments_.program; }
  bool has(const std::string& flag) const { return arguments_.flags.contains(flag); }
  std::optional<std::string> flag(const std::string& name) const;
  // What a repeatable flag was given.
  std::vector<std::string> all(const std::string& flag) const;
  // A flag's value as an integer, or `usual` if the flag is absent. Throws Failure(kUsage) if it is
  // not between `least` and `most`.
  uint64_t number(const std::string& name, uint64_t usual, uint64_t least, uint64_t most) const;

  // Made at its first use, so that commands that never call it need no endpoint. Throws
  // Failure(kUsage) for an endpoint that cannot be, certificates without an https endpoint, or an
  // unusable token.
  Api& api();
  // Where that is, and with what it is spoken to over https (else null).
  const std::vector<Endpoint>& endpoints();
  const std::shared_ptr<const TlsIdentity>& identity();
  // The secret of the caller's access token; empty if there is none.
  const std::string& token();
  // "NAME=VALUE" for each TLS flag, for a program that this command runs.
  std::vector<std::string> tls_variables() const;

  // Prints a document of the API as it came, with a line break at its end. Throws Failure(kFailed)
  // when it is not JSON: then it may hold anything, and a terminal obeys.
  void print_verbatim(const std::string& document) const;

 private:
  void refuse_idle_certificates(const std::vector<Endpoint>& endpoints) const;

  const Arguments& arguments_;
  const Environment& environment_;
  bool json_ = false;
  bool colour_ = false;
  std::optional<bool> changed_;
  TerminalJsonBuffer terminal_json_buffer_{environment_.out};
  mutable std::ostream terminal_json_{&terminal_json_buffer_};
  std::chrono::milliseconds timeout_{5000};
  std::vector<Endpoint> endpoints_;
  std::shared_ptr<const TlsIdentity> identity_;
  BearerToken token_;
  std::unique_ptr<Api> api_;
};

}  // namespace greyctl

#endif  // GREY_CLI_CONTEXT_H_
