#ifndef GREY_KERNEL_ENCRYPTION_KEY_ERROR_H_
#define GREY_KERNEL_ENCRYPTION_KEY_ERROR_H_

#include <string>

namespace greyd {

// Why the node's keys are unavailable. It converts to false if there is no error.
struct [[nodiscard]] KeyError {
  enum class Cause {
    none,
    transient,      // another attempt may succeed
    configuration,  // the operator must change the settings or the master key
    data,           // the operator must restore the key ring
  };

  Cause cause = Cause::none;
  std::string message;
  bool is_malformed = false;  // the provider was reached, but its keys or options are invalid

  explicit operator bool() const { return cause != Cause::none; }
};

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_KEY_ERROR_H_
