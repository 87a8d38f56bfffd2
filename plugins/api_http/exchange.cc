#include "exchange.h"

#include <cassert>

#include "grey/common/client_identity.h"
#include "grey/glue/sign_in.h"

namespace grey::http {

void Exchange::begin(ExchangeOwner* owner) {
  assert(!begun_);
  begun_ = true;
  owner_ = owner;
  self_ = shared_from_this();
  if (!deferred_checks.empty()) {
    return after_sign_in(bound_context->caller, [self = self_] { self->run_after_checks(); });
  }
  if (!owner->sheds(*this)) return run();
  finish(error_response(429, "busy",
                        "the node is overloaded, and this request waited too long in its "
                        "pipeline; it was not run. Retry later"));
}

void Exchange::run_after_checks() {
  if (done_) return;  // it was interrupted
  if (!owner_) return finish(error_response(503, "starting", "the connection is closed"));
  for (const DeferredCheck& check : deferred_checks) {
    const auto denial = check_permission(bound_context->caller, check.permission, check.operation,
                                         check.is_final, check.key);
    if (denial) return finish(kv_error_response(denial->code, denial->message));
  }
  run();
}

void Exchange::finish(Response response) {
  assert(begun_ && !done_);
  const std::shared_ptr<Exchange> keep = std::move(self_);
  response_ = std::move(response);
  done_ = true;
  if (owner_) owner_->answered(*this);
}

Response Exchange::take_response() {
  if (const auto client = std::exchange(event_source, {})) client->keep_reconnecting(&response_);
  return std::move(response_);
}

void Exchange::hold(uint64_t bytes) {
  if (!owner_) return;
  told_bytes_ += bytes;
  owner_->holds(bytes);
}

void Exchange::finish_read(Response response) {
  const bool room = !owner_ || has_room(response.body_size());
  finish(room ? std::move(response)
              : error_response(429, "busy", "response buffers are full; retry later"));
}

bool Exchange::conflicts_with(const Exchange& earlier) const {
  if (earlier.done_ || access == Access::none || earlier.access == Access::none) return false;
  if (access == Access::everything || earlier.access == Access::everything) return true;
  return (access == Access::write || earlier.access == Access::write) && key == earlier.key;
}

}  // namespace grey::http
