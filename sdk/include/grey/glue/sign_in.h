// Helpers for grey/kv_sign_in.h.
#ifndef GREY_GLUE_SIGN_IN_H_
#define GREY_GLUE_SIGN_IN_H_

#include <utility>

#include "grey/glue/plugin.h"
#include "grey/kv_access.h"
#include "grey/kv_sign_in.h"

namespace grey {

// Whether an authenticator is verifying the caller's token. `caller` may be null.
inline bool is_signing_in(KvCaller* caller) {
  const auto sign_in = query_interface<KvSignIn>(caller);
  return sign_in && sign_in->is_pending() != 0;
}

// Calls `done` later, on the caller's loop, when that has ended. Requires is_signing_in().
template <typename Done>
void after_sign_in(KvCaller* caller, Done done) {
  query_interface<KvSignIn>(caller)->wait(new OnceTask<Done>(std::move(done)));
}

}  // namespace grey

#endif  // GREY_GLUE_SIGN_IN_H_
