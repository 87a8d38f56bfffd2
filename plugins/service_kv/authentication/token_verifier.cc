#include "authentication/token_verifier.h"

#include <algorithm>
#include <utility>

#include "grey/glue/plugin.h"
#include "grey/notices.h"
#include "grey/plugin_list.h"

namespace grey::kv {
namespace {

class AuthenticatorCall final : public AuthDone, public Awaited<Verdict> {
 public:
  AuthenticatorCall(Clock* clock, std::string_view plugin, std::string_view token)
      : clock_(clock), plugin_(plugin), token_(token) {}

  void done(const AuthResult* result) noexcept override {
    set(read_auth_result(*result, plugin_, token_, clock_->wall_ms()));
  }

 private:
  Clock* const clock_;
  const std::string_view plugin_;
  const std::string_view token_;
};

}  // namespace

TokenVerifier::TokenVerifier(Host* host, Scope* scope) : host_(host), scope_(scope) {
  const auto plugins = query_interface<PluginList>(host);
  for (uint32_t i = 0; plugins; ++i) {
    const char* name = "";
    Object* found = plugins->provider(Authenticator::kInterfaceId, i, &name);
    if (!found) break;
    authenticators_.push_back({name, static_cast<Authenticator*>(found)});
  }
  if (authenticators_.empty()) return;
  scope->every(kProblemShownNs / 10, [this] {
    for (NamedAuthenticator& each : authenticators_) {
      if (scope_->now_ns() >= each.problem_until_ns) set_problem(&each, "");
    }
  });
  constexpr std::array kLabels = {R"(result="unrecognized")", R"(result="accepted")",
                                  R"(result="rejected")", R"(result="unavailable")"};
  for (size_t outcome = 0; outcome < results_.size(); ++outcome) {
    results_.at(outcome) = Ref<Instrument>::adopt(host->meter()->instrument(
        MetricKind::counter, "grey_token_verifications_total",
        "Tokens that were not in the cache and needed an authenticator plugin, by result.",
        kLabels.at(outcome), nullptr, 0));
  }
  cache_bytes_ = Ref<Instrument>::adopt(
      host->meter()->instrument(MetricKind::gauge, "grey_token_cache_bytes",
                                "Memory for the authenticators' cached results.", "", nullptr, 0));
}

TokenVerifier::Lookup TokenVerifier::look_up(const PresentedToken& token,
                                             const VerdictPtr& previous, SignInWait* wait) {
  const uint64_t now_ms = host_->clock()->wall_ms();
  const std::lock_guard lock(mutex_);
  const VerdictPtr cached = cache_.find(token.hash);
  if (cached && now_ms < cached->recheck_ms) return {.verdict = cached};
  auto running = running_.find(token.hash);
  if (running == running_.end()) {
    const VerdictPtr& latest = cached ? cached : previous;
    if (is_stopped_) return {unavailable_verdict("this node is shutting down", latest, now_ms)};
    if (!has_capacity(token, latest)) {
      results_[static_cast<size_t>(AuthOutcome::unavailable)]->add(1);
      return {unavailable_verdict("too many tokens are being verified; retry", latest, now_ms)};
    }
    ++running_by_host_[token.client_host];
    const auto verification = std::make_shared<TokenVerification>();
    verification->serial = ++last_serial_;
    verification->deadline_ns = wait->loop()->now_ns() + kWaitNs;
    running = running_.emplace(token.hash, Running{token, latest, verification}).first;
    post(host_->loop(0), [this, started = &running->second] { start(started); });
  }
  std::vector<SignInWait*>& waits = running->second.waits;
  if (std::ranges::find(waits, wait) == waits.end()) waits.push_back(wait);
  return {.verification = running->second.verification};
}

bool TokenVerifier::has_capacity(const PresentedToken& token, const VerdictPtr& latest) const {
  if (latest && latest->is_accepted()) return running_.size() < kMaxRunning;
  const auto of_host = running_by_host_.find(token.client_host);
  return running_.size() < kMaxRunningForNewToken &&
         (of_host == running_by_host_.end() || of_host->second < kMaxRunningPerHost);
}

void TokenVerifier::start(Running* running) {
  if (is_stopped_) return finish(running, {.message = "this node is shutting down"});
  scope_->spawn(ask_authenticators(running));
}

// An authenticator that is unavailable cannot tell whether the token is its own, so the later ones
// are still asked.
Async<> TokenVerifier::ask_authenticators(Running* running) {
  Verdict result{.outcome = AuthOutcome::unrecognized,
                 .recheck_ms = host_->clock()->wall_ms() + kRefusedTokenCacheMs};
  for (NamedAuthenticator& authenticator : authenticators_) {
    AuthenticatorCall call(host_->clock(), authenticator.name, running->token.text);
    authenticator.plugin->authenticate(view_of(running->token.text), &call);
    Verdict verdict = co_await call;
    note_availability(&authenticator, verdict);
    const AuthOutcome outcome = verdict.outcome;
    const bool explains_more =
        result.outcome == AuthOutcome::unrecognized && result.message.empty();
    if (outcome != AuthOutcome::unrecognized || explains_more) result = std::move(verdict);
    if (outcome == AuthOutcome::accepted || outcome == AuthOutcome::rejected) break;
  }
  finish(running, std::move(result));
}

void TokenVerifier::note_availability(NamedAuthenticator* authenticator, const Verdict& verdict) {
  if (verdict.is_accepted()) set_problem(authenticator, "");
  if (verdict.outcome != AuthOutcome::unavailable || is_stopped_) return;
  const std::string& reason = verdict.message.empty() ? authenticator->name : verdict.message;
  set_problem(authenticator, "an authenticator cannot verify tokens: " + reason);
}

void TokenVerifier::set_problem(NamedAuthenticator* authenticator, const std::string& problem) {
  const uint64_t until_ns = problem.empty() ? 0 : scope_->now_ns() + kProblemShownNs;
  const bool was_shown = std::exchange(authenticator->problem_until_ns, until_ns) != 0;
  const auto notices = query_interface<Notices>(host_);
  if (!notices || was_shown == (until_ns != 0)) return;
  const std::string topic = "plugins.problem." + authenticator->name + ".unavailable";
  notices->set(topic.c_str(), NoticeKind::problem, problem.c_str());
}

void TokenVerifier::finish(Running* running, Verdict result) {
  results_.at(static_cast<size_t>(result.outcome))->add(1);
  const std::shared_ptr<TokenVerification> verification = running->verification;
  verification->verdict = result.outcome == AuthOutcome::unavailable
                              ? unavailable_verdict(std::move(result.message), running->previous,
                                                    host_->clock()->wall_ms())
                              : std::make_shared<Verdict>(std::move(result));
  const std::lock_guard lock(mutex_);
  verification->is_done = true;
  const TokenHash hash = running->token.hash;
  cache_.store(hash, verification->verdict);
  cache_bytes_->set(static_cast<double>(cache_.bytes()));
  for (SignInWait* wait : running->waits) {
    if (!is_stopped_) post(wait->loop(), [wait, verification] { wait->finished(*verification); });
  }
  const auto of_host = running_by_host_.find(running->token.client_host);
  if (--of_host->second == 0) running_by_host_.erase(of_host);
  running_.erase(hash);
}

void TokenVerifier::stop() {
  const std::lock_guard lock(mutex_);
  is_stopped_ = true;
}

}  // namespace grey::kv
