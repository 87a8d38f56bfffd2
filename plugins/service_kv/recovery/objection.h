// Why recovery cannot go on, and what the operator can do.
#ifndef GREY_SERVICE_KV_RECOVERY_OBJECTION_H_
#define GREY_SERVICE_KV_RECOVERY_OBJECTION_H_

#include <string>

namespace grey::kv {

struct Objection {
  std::string message;     // empty: there is none
  bool transient = false;  // it may clear within seconds, so another survey is worthwhile

  explicit operator bool() const { return !message.empty(); }
};

inline Objection outdated_plan(const std::string& why) {
  return {"the plan is outdated: " + why + "; make a new one with greyctl recover plan"};
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_OBJECTION_H_
