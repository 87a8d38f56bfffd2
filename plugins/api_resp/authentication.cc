#include "authentication.h"

#include <algorithm>
#include <utility>

#include "grey/common/memory_budget.h"
#include "grey/glue/sign_in.h"

namespace grey::resp {
namespace {

constexpr std::string_view kDefaultUser = "default";

// The commands without keys that are not refused outright once access_grace has passed.
constexpr std::string_view kAdmittedWhenCutOff[] = {
    // Connection setup for stale reads, and status.
    "client", "command", "discard", "echo", "hello", "info", "multi", "ping", "punsubscribe",
    "readonly", "readwrite", "select", "time", "unsubscribe", "unwatch",
    // Checked when they run.
    "dbsize", "eval", "eval_ro", "evalsha", "evalsha_ro", "exec", "keys", "randomkey", "scan"};

}  // namespace

Login Authentication::login_with(const std::optional<Token>& token) const {
  const Services& services = context_->services;
  if (!services.access) {
    return {{},      services.kv, services.txns, query_interface<KvBatching>(services.txns).get(),
            nullptr, memory_};
  }
  const Ref<KvCaller> caller = sign_in(services.access, stream_.get(), token);
  charge_caller_to(caller.get(), memory_);
  return {caller,
          query_interface<KvService>(caller.get()).get(),
          query_interface<KvTransactions>(caller.get()).get(),
          query_interface<KvBatching>(caller.get()).get(),
          query_interface<KvAdmission>(caller.get()).get(),
          memory_,
          token ? std::hash<std::string_view>{}(token->secret) : 0,
          token ? query_interface<KvSignIn>(caller.get()).get() : nullptr};
}

std::optional<std::string> Authentication::authenticate(std::optional<std::string_view> user,
                                                        std::string_view secret) {
  const bool any_name = user.value_or(kDefaultUser) == kDefaultUser;
  const bool has_waited = candidate_.has_value();
  Login candidate = has_waited ? *std::exchange(candidate_, std::nullopt)
                               : login_with(Token{secret, any_name ? "" : *user});
  KvCaller* caller = candidate.caller.get();
  if (!has_waited && is_signing_in(caller)) {
    candidate_ = std::move(candidate);
    return std::nullopt;
  }
  if (const auto denial = check_permission(caller, KvPermission::connect, "auth", true)) {
    if (denial->code == kUnauthenticated) return "WRONGPASS " + denial->message;
    return error_text(denial->code, denial->message.c_str());
  }
  if (!caller ||
      (caller->mode() == KvAccessMode::off && candidate.identity() == kUnknownIdentity)) {
    // As a Redis without a password responds. A valid token is accepted, so that clients can have
    // theirs before access control is enabled.
    if (!user)
      return "ERR AUTH <password> called without any password configured: connect without a "
             "password";
    if (!any_name) return "WRONGPASS invalid username-password pair or user is disabled.";
  }
  login_ = std::move(candidate);
  return "";
}

void Authentication::when_verified(std::function<void()> done) const {
  after_sign_in((candidate_ ? *candidate_ : login_).caller.get(), std::move(done));
}

std::string Authentication::check_command(const Command& command) const {
  const bool has_keys = command.first_key != 0;
  auto denial =
      check_permission(login_.caller.get(), KvPermission::connect, command.name.data(), !has_keys);
  if (!denial && !has_keys && std::ranges::count(kAdmittedWhenCutOff, command.name) == 0) {
    denial = login_.check_rules();
  }
  if (!denial) return "";
  // Clients recognize Redis's own wording.
  if (denial->code == kUnauthenticated && login_.identity() != kUnknownIdentity)
    return "NOAUTH Authentication required.";
  return error_text(denial->code, denial->message.c_str());
}

std::string Authentication::check(KvPermission permission, const char* operation,
                                  std::string_view key) const {
  auto denial = login_.check_rules();
  if (!denial) denial = check_permission(login_.caller.get(), permission, operation, true, key);
  return denial ? error_text(denial->code, denial->message.c_str()) : "";
}

std::string Authentication::check_keys(const Plan& plan) const {
  for (const Step& step : plan.steps) {
    const bool reads = step.verb == KvTxnVerb::get;
    const auto denial = check_permission(login_.caller.get(),
                                         reads ? KvPermission::read_key : KvPermission::write_key,
                                         reads                           ? "get"
                                         : step.verb == KvTxnVerb::erase ? "delete"
                                                                         : "put",
                                         false, step.key.text());
    if (denial) return error_text(denial->code, denial->message.c_str());
  }
  return "";
}

}  // namespace grey::resp
