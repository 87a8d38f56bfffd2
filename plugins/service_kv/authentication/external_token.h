// One client's token that Grey has not issued, with the latest verdict about it.
#ifndef GREY_SERVICE_KV_AUTHENTICATION_EXTERNAL_TOKEN_H_
#define GREY_SERVICE_KV_AUTHENTICATION_EXTERNAL_TOKEN_H_

#include <functional>
#include <memory>

#include "authentication/token_verifier.h"

namespace grey::kv {

// On the client's loop. Times are Unix times.
class ExternalToken {
 public:
  ExternalToken(TokenVerifier* verifier, SignInWait* wait, PresentedToken token);

  // Never null. It is `unavailable` until the first result.
  const VerdictPtr& verdict() const { return verdict_; }
  // Adopts a finished verification, or starts one if that is due. Returns whether verdict() has
  // changed.
  bool advance(uint64_t now_ms);
  // advance() does nothing before this time, which is not 0.
  uint64_t due_ms() const;

  bool is_verifying() const { return verification_ != nullptr; }
  // Whether requests must wait. An accepted token is normally verified again in the background.
  bool is_pending(uint64_t now_ms) const;
  // Whether verdict() is still from before the verification that is_pending() refers to.
  bool lacks_result() const { return lacks_result_; }
  // Only while it is pending; see SignInWait::hold().
  void hold(uint64_t deadline_ns, std::function<void()> resume);

 private:
  TokenVerifier* const verifier_;
  SignInWait* const wait_;
  PresentedToken token_;
  VerdictPtr verdict_;
  std::shared_ptr<const TokenVerification> verification_;  // until nothing is held for it any more
  bool lacks_result_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_AUTHENTICATION_EXTERNAL_TOKEN_H_
