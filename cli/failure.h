// How a command ends when it does not succeed: a sentence for stderr and an exit code.
#ifndef GREY_CLI_FAILURE_H_
#define GREY_CLI_FAILURE_H_

#include <stdexcept>
#include <string>
#include <utility>

namespace greyctl {

// The process's exit codes. They are part of the contract with scripts.
enum ExitCode {
  kDone = 0,
  kFailed = 1,
  kUsage = 2,
  kUnreachable = 3,  // No endpoint answered and nothing was changed.
  kNotFound = 4,     // No such key, member or plugin, or the condition of a write did not hold.
  // fsck and repair report damage by 0 to 2 and so have codes of their own for the rest.
  kOfflineUsage = 64,
  kCouldNotCheck = 65,
};

// Thrown anywhere below run() and caught there: prints `greyctl: SENTENCE` and ends with the code.
class Failure : public std::runtime_error {
 public:
  Failure(ExitCode exit_code, const std::string& sentence)
      : std::runtime_error(sentence), exit_code_(exit_code) {}
  ExitCode exit_code() const { return exit_code_; }

  // Nobody answered, or not in time, or not now: what may be asked for twice may be asked again.
  Failure passing() && {
    passes_ = true;
    return std::move(*this);
  }
  bool passes() const { return passes_; }

  // The node rejected the caller's credentials or permissions (401 or 403).
  Failure denied() && {
    is_denial_ = true;
    return std::move(*this);
  }
  bool is_denial() const { return is_denial_; }

  // The request may have changed something.
  Failure uncertain() && {
    is_uncertain_ = true;
    return std::move(*this);
  }
  bool is_uncertain() const { return is_uncertain_; }

 private:
  ExitCode exit_code_;
  bool passes_ = false;
  bool is_denial_ = false;
  bool is_uncertain_ = false;
};

}  // namespace greyctl

#endif  // GREY_CLI_FAILURE_H_
