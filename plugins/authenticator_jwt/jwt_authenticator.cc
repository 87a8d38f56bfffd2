#include "jwt_authenticator.h"

#include <algorithm>
#include <utility>

#include "grey/notices.h"

namespace grey::jwt {

Status JwtAuthenticator::start(ErrorText* error) noexcept {
  ConfigView* config = host()->config();
  const auto option = [config](const char* name) -> std::string {
    const char* text = config->text(name);
    return text ? text : "";
  };
  rules_ = {option("issuer"), option("audience"), option("subject_claim"), option("groups_claim")};
  source_ = {rules_.issuer, option("jwks_file"), option("jwks_url"), option("ca_file"),
             option("token_file")};
  const std::string problem = rules_.issuer.empty()          ? "issuer must be set"
                              : rules_.audience.empty()      ? "audience must be set"
                              : rules_.subject_claim.empty() ? "subject_claim must not be empty"
                                                             : source_.problem();
  if (!problem.empty()) {
    set_error(error, "plugins.options.jwt: " + problem);
    return make_status(StatusCode::invalid_argument);
  }
  refresh_ns_ = source_.is_remote() ? config->duration_ns("refresh", kFetchPauseNs) : kFilePollNs;

  Meter* meter = host()->meter();
  const auto fetch_counter = [meter](const char* labels) {
    return Ref<Instrument>::adopt(
        meter->instrument(MetricKind::counter, "grey_jwt_key_fetches_total",
                          "Attempts to read the issuer's keys from their file or URL, by result.",
                          labels, nullptr, 0));
  };
  fetches_ = fetch_counter(R"(result="ok")");
  failed_fetches_ = fetch_counter(R"(result="failed")");
  key_count_ = Ref<Instrument>::adopt(meter->instrument(
      MetricKind::gauge, "grey_jwt_keys", "The issuer's keys that are in use.", "", nullptr, 0));

  // A failure does not stop the node, which must stay usable with Grey's own credentials.
  timer_ = Ref<Timer>::adopt(host()->loop(0)->make_timer(&reload_task_));
  reload();
  return ok_status();
}

void JwtAuthenticator::stop(Completion* done) noexcept {
  timer_ = {};
  AsyncAuthenticatorPlugin::stop(done);
}

void JwtAuthenticator::authenticate(std::string token, Respond respond) {
  check(std::make_shared<const std::string>(std::move(token)), true, std::move(respond));
}

void JwtAuthenticator::check(const std::shared_ptr<const std::string>& token, bool may_reload,
                             Respond respond) {
  const auto checked = std::make_shared<TokenCheck>(
      TokenCheck{Authentication::unavailable("the token cannot be verified now; retry")});
  const auto work = [this, token, checked, keys = keys_] {
    *checked = check_token(*token, rules_, keys->keys, host()->clock()->wall_ms());
  };
  const auto done = [=, this, used = keys_](const std::optional<std::string>& /*exception*/) {
    if (!checked->lacks_key) return respond(checked->result);
    const auto check_again = [=, this] {
      keys_ != used ? check(token, false, respond) : respond_without_key(checked->result, respond);
    };
    if (may_reload && keys_ == used && reload_for_token()) return waiting_.push_back(check_again);
    check_again();
  };
  if (background().run(work, done)) return;
  post(host()->loop(0), [checked, respond = std::move(respond)] { respond(checked->result); });
}

// Without current keys, the token may well be valid.
void JwtAuthenticator::respond_without_key(const Authentication& refusal,
                                           const Respond& respond) const {
  respond(has_failed_ || is_slow_
              ? Authentication::unavailable(
                    "no known key has signed the token, and the issuer's keys cannot be "
                    "loaded; the node's log has the reason")
              : refusal);
}

bool JwtAuthenticator::reload_for_token() {
  if (is_loading_) return !is_slow_;
  const uint64_t now_ns = host()->loop(0)->now_ns();
  if (now_ns < next_token_fetch_ns_) return false;
  if (source_.is_remote()) next_token_fetch_ns_ = now_ns + kFetchPauseNs;
  reload();
  return is_loading_ && !is_slow_;
}

void JwtAuthenticator::reload() {
  if (is_loading_ || is_stopping()) return;
  const auto loaded = std::make_shared<Load>();
  is_loading_ = background().run([this, loaded, previous = keys_] { *loaded = load(previous); },
                                 [this, loaded](const std::optional<std::string>& exception) {
                                   finish_reload(exception ? Load{nullptr, *exception} : *loaded);
                                 });
  timer_->arm(host()->loop(0)->now_ns() + (is_loading_ ? kSlowLoadNs : kFilePollNs));
}

void JwtAuthenticator::stop_waiting() {
  is_slow_ = true;
  for (const auto& resume : std::exchange(waiting_, {})) resume();
}

JwtAuthenticator::Load JwtAuthenticator::load(const Keys& previous) const {
  Document document = source_.read(is_stopping());
  if (!document.error.empty()) return {nullptr, document.error};
  if (!document.text.empty() && document.text == previous->text) return {previous, ""};
  std::string error;
  std::optional<KeySet> keys = KeySet::parse(document.text, &error);
  if (!keys) return {nullptr, error};
  keys->note_removed_keys(previous->keys);
  return {std::make_shared<LoadedKeys>(LoadedKeys{std::move(document.text), std::move(*keys)}), ""};
}

// A failure keeps the previous keys. An empty set replaces them, because it revokes them.
void JwtAuthenticator::finish_reload(const Load& loaded) {
  is_loading_ = false;
  has_failed_ = !loaded.keys;
  is_slow_ = is_slow_ && has_failed_;
  (has_failed_ ? failed_fetches_ : fetches_)->add(1);
  if (loaded.keys && std::exchange(keys_, loaded.keys) != loaded.keys) {
    key_count_->set(static_cast<double>(keys_->keys.size()));
    log_line(host(), LogLevel::info, "usable keys in ", source_.name(), ": ", keys_->keys.size(),
             "; invalid or not for RS256 or ES256: ", keys_->keys.skipped());
  }
  if (!is_stopping()) {
    if (has_failed_) {
      report("cannot load the keys from " + source_.name() + ": " + loaded.error);
    } else if (keys_->keys.size() == 0) {
      report("there is no key for RS256 (at least 2048 bits) or ES256 in " + source_.name());
    } else {
      report("");
    }
    const uint64_t pause_ns = has_failed_ ? std::min(refresh_ns_, kFetchPauseNs) : refresh_ns_;
    timer_->arm(host()->loop(0)->now_ns() + pause_ns);
  }
  for (const auto& resume : std::exchange(waiting_, {})) resume();
}

// Only the first failure is logged, because libcurl's messages differ from attempt to attempt.
void JwtAuthenticator::report(const std::string& problem) {
  const std::string previous = std::exchange(problem_, problem);
  if (previous == problem) return;
  if (previous.empty()) log_line(host(), LogLevel::warning, problem);
  if (problem.empty()) log_line(host(), LogLevel::info, "the keys can be loaded again");
  if (const auto notices = query_interface<Notices>(host())) {
    const std::string text = problem.empty() ? "" : "authenticator jwt: " + problem;
    notices->set("plugins.problem.jwt", NoticeKind::problem, text.c_str());
  }
}

}  // namespace grey::jwt
