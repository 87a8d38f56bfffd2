// Holds requests while the node does not know whether its access rules are current.
#ifndef GREY_SERVICE_KV_RULE_WAIT_H_
#define GREY_SERVICE_KV_RULE_WAIT_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <utility>

#include "access/active_policy.h"
#include "runtime/alarm.h"

namespace grey::kv {

// One per loop, used on that loop.
class RuleWait {
 public:
  // `hurry` asks for an attempt to confirm the rules.
  RuleWait(Scope* scope, const ActivePolicy* active, std::function<void()> hurry)
      : scope_(scope), active_(active), hurry_(std::move(hurry)) {}

  // While a request is resumed: whether no earlier one is still held.
  bool empty() const { return held_.empty(); }
  // Calls `resume` once, later and in order: after the next attempt if the node then has rules, and
  // otherwise at the deadline. The APIs' pipeline limits bound the queue.
  void hold(uint64_t deadline_ns, std::function<void()> resume);
  void attempt_ended();
  // Resumes all requests, and any later ones at once.
  void stop();

 private:
  struct Held {
    uint64_t deadline_ns;
    std::function<void()> resume;
  };

  void resume_until(uint64_t deadline_ns);
  void resume_due();

  Scope* const scope_;
  const ActivePolicy* const active_;
  const std::function<void()> hurry_;
  std::deque<Held> held_;
  Alarm next_check_{scope_, [this] { resume_due(); }};
  bool stopped_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RULE_WAIT_H_
