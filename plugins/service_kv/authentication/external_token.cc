#include "authentication/external_token.h"

#include <algorithm>
#include <utility>

namespace grey::kv {

ExternalToken::ExternalToken(TokenVerifier* verifier, SignInWait* wait, PresentedToken token)
    : verifier_(verifier), wait_(wait), token_(std::move(token)) {
  Verdict initial{.message = "the token has not been verified yet; retry"};
  if (token_.text.size() > kMaxExternalTokenBytes) {
    std::string().swap(token_.text);
    initial = {.outcome = AuthOutcome::rejected,
               .message = "the token is longer than 16 KiB",
               .recheck_ms = UINT64_MAX};
  }
  verdict_ = std::make_shared<Verdict>(std::move(initial));
}

bool ExternalToken::advance(uint64_t now_ms) {
  const VerdictPtr before = verdict_;
  if (verification_ && verification_->is_done) {
    verdict_ = verification_->verdict;
    lacks_result_ = false;
    if (!wait_->holds_for(*verification_)) verification_ = nullptr;
  } else if (verification_ && verdict_->is_accepted() &&
             now_ms >= verdict_->verified_ms + kUnverifiedTokenGraceMs &&
             wait_->loop()->now_ns() >= verification_->deadline_ns) {
    verdict_ = unavailable_verdict("the authenticator does not respond", nullptr, now_ms);
  }
  if (!verification_ && now_ms >= verdict_->recheck_ms) {
    TokenVerifier::Lookup found = verifier_->look_up(token_, verdict_, wait_);
    verification_ = std::move(found.verification);
    lacks_result_ = verification_ != nullptr;
    if (found.verdict) verdict_ = std::move(found.verdict);
  }
  return verdict_ != before;
}

uint64_t ExternalToken::due_ms() const {
  return verification_ ? 1 : std::max<uint64_t>(verdict_->recheck_ms, 1);
}

// Later requests also wait behind held ones, which preserves the order of requests for one key.
bool ExternalToken::is_pending(uint64_t now_ms) const {
  if (!verification_ || wait_->is_stopped()) return false;
  if (wait_->holds_for(*verification_)) return true;
  const bool is_recent = verdict_->is_accepted() && !verdict_->has_expired(now_ms) &&
                         now_ms < verdict_->recheck_ms + kAcceptedTokenCacheMs;
  return !is_recent && wait_->loop()->now_ns() < verification_->deadline_ns;
}

void ExternalToken::hold(uint64_t deadline_ns, std::function<void()> resume) {
  wait_->hold(*verification_, deadline_ns, std::move(resume));
}

}  // namespace grey::kv
