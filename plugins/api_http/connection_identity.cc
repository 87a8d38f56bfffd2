#include "connection_identity.h"

#include <strings.h>

#include <algorithm>

#include "grey/common/client_identity.h"
#include "grey/common/memory_budget.h"

namespace grey::http {
namespace {

struct BoundContext : ApiContext {
  Ref<KvCaller> owner;
};

// Other schemes are meant for a proxy, and are ignored.
std::optional<Token> bearer_token(const std::optional<std::string>& authorization) {
  constexpr std::string_view kScheme = "bearer";
  if (!authorization) return std::nullopt;
  std::string_view rest = *authorization;
  const std::string_view scheme = rest.substr(0, rest.find(' '));
  if (scheme.size() != kScheme.size() ||
      strncasecmp(scheme.data(), kScheme.data(), scheme.size()) != 0) {
    return std::nullopt;
  }
  rest.remove_prefix(std::min(rest.size(), rest.find_first_not_of(' ', scheme.size())));
  return Token{rest};
}

}  // namespace

const std::shared_ptr<const ApiContext>& ConnectionIdentity::context_for(
    Stream* stream, const std::optional<std::string>& authorization) {
  if (bound_ && authorization == authorization_) return bound_;
  authorization_ = authorization;
  auto context = std::make_shared<BoundContext>(BoundContext{*shared_, {}});
  context->memory = Ref<MemoryAccount>::share(memory_);
  if (shared_->access) {
    context->owner = sign_in(shared_->access, stream, bearer_token(authorization));
    charge_caller_to(context->owner.get(), memory_);
    if (const auto admission = query_interface<KvAdmission>(context->owner.get())) {
      admission->enable_quota_code();
    }
    // The interfaces share the caller's lifetime.
    context->caller = context->owner.get();
    context->sign_in = query_interface<KvSignIn>(context->caller).get();
    context->kv = query_interface<KvService>(context->caller).get();
    context->txns = query_interface<KvTransactions>(context->caller).get();
    context->backups = query_interface<KvBackups>(context->caller).get();
    context->watches = query_interface<KvWatches>(context->caller).get();
    context->leases = query_interface<KvLeases>(context->caller).get();
  }
  bound_ = std::move(context);
  return bound_;
}

}  // namespace grey::http
