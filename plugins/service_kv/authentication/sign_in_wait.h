// Holds the requests of clients whose tokens are being verified.
#ifndef GREY_SERVICE_KV_AUTHENTICATION_SIGN_IN_WAIT_H_
#define GREY_SERVICE_KV_AUTHENTICATION_SIGN_IN_WAIT_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "authentication/verdict.h"
#include "runtime/alarm.h"

namespace grey::kv {

// One token's way through the authenticators. All clients that present it meanwhile share it.
struct TokenVerification {
  uint64_t serial = 0;
  uint64_t deadline_ns = 0;  // clients do not wait longer
  VerdictPtr verdict;        // may be read once `is_done`
  std::atomic<bool> is_done{false};
};

// One per loop, used on that loop. The APIs' connection and pipeline limits bound it.
class SignInWait {
 public:
  explicit SignInWait(Scope* scope) : scope_(scope), loop_(scope->loop()) {}

  Loop* loop() const { return loop_; }
  bool holds_for(const TokenVerification& verification) const {
    return held_.contains(verification.serial);
  }
  // Calls `resume` once, later and in order: after finished(), or at the deadline.
  void hold(const TokenVerification& verification, uint64_t deadline_ns,
            std::function<void()> resume);
  void finished(const TokenVerification& verification);
  // Resumes all requests, and holds no more.
  void stop();
  bool is_stopped() const { return is_stopped_; }

 private:
  struct Held {
    uint64_t deadline_ns;
    std::function<void()> resume;
  };

  void resume_until(uint64_t deadline_ns);

  Scope* const scope_;
  Loop* const loop_;
  std::map<uint64_t, std::vector<Held>> held_;  // by serial
  Alarm next_check_{scope_, [this] { resume_until(loop_->now_ns()); }};
  bool is_stopped_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_AUTHENTICATION_SIGN_IN_WAIT_H_
