// Lets a client API wait until an authenticator has verified its client's token. Since SDK 1.3.
//
// Requests to the service wait for that automatically. KvCaller::check() and identity() cannot:
// meanwhile a final check returns `busy`, any other check passes, and the identity is "unknown" or
// that of the previous verification.
#ifndef GREY_KV_SIGN_IN_H_
#define GREY_KV_SIGN_IN_H_

#include <cstdint>

#include "grey/loop.h"
#include "grey/object.h"

namespace grey {

// Obtain it with query() on a KvCaller, whose reference count and loop it shares.
class KvSignIn : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_sign_in/1";

  // 1 while the token is being verified. That can recur, because tokens are verified again.
  virtual uint32_t is_pending() noexcept = 0;
  // Runs `done` once on the caller's loop, never inside the call: when the result is known, or
  // after four seconds. Waits and requests resume in the order of their submission.
  virtual void wait(Task* done) noexcept = 0;

 protected:
  ~KvSignIn() = default;
};

}  // namespace grey

#endif  // GREY_KV_SIGN_IN_H_
