#include "access/rule_store.h"

#include <utility>

#include "access/secrets.h"
#include "grey/host_extras.h"
#include "layout/access_file.h"
#include "layout/small_file.h"

namespace grey::kv {
namespace {

constexpr uint64_t kRulesRetryNs = 5'000'000'000;

}  // namespace

RuleStore::RuleStore(Host* host)
    : host_(host), timer_(Ref<Timer>::adopt(host->loop(0)->make_timer(this))) {
  load_status_ = load_access_file(host->files(), &loaded_rules_);
  if (load_status_.code == StatusCode::not_found) return;
  if (load_status_.ok()) {
    rules_ = encode_access_rules(loaded_rules_);
  } else {
    loaded_rules_ = {};
    log_line(host, LogLevel::error, kAccessFilePath, " cannot be read: ", describe(load_status_),
             "; requests are refused until the access rules are loaded from the control state");
  }
  std::vector<uint8_t> bytes;
  const bool readable = load_small_file(host->files(), kLocalTokenPath, &bytes).ok();
  std::string secret(bytes.begin(), bytes.end());
  if (secret.ends_with('\n')) secret.pop_back();
  if (readable && is_secret(secret)) {
    local_token_ = sha256(secret);
  } else {
    create_local_token();
    run();
  }
}

void RuleStore::create_local_token() {
  unsaved_secret_ = make_secret();
  if (!unsaved_secret_.empty()) local_token_ = sha256(unsaved_secret_);
  dirty_ = true;
}

void RuleStore::save(const AccessRules& rules) {
  if (!local_token_) create_local_token();
  rules_ = encode_access_rules(rules);
  dirty_ = true;
  run();
}

void RuleStore::forget() {
  load_status_ = make_status(StatusCode::not_found);
  loaded_rules_ = {};
  rules_.clear();
}

void RuleStore::when_saved(std::function<void(bool)> done) {
  if (!writing_) return done(!dirty_);
  waiting_.push_back(std::move(done));
}

void RuleStore::run() noexcept {
  if (writing_ || !dirty_ || !timer_) return;
  writing_ = submit(host_->workers(), [this, rules = rules_, secret = unsaved_secret_] {
    Status status = rules.empty() ? ok_status() : save_access_file(host_->files(), rules);
    if (status.ok() && !secret.empty()) {
      const std::string line = secret + "\n";
      status = save_small_file(host_->files(), kLocalTokenPath, {line.begin(), line.end()},
                               kFilePrivate);
    }
    post(host_->loop(0), [this, status] { written(status); });
  });
  dirty_ = !writing_;
  if (!writing_) timer_->arm(host_->loop(0)->now_ns() + kRulesRetryNs);
}

void RuleStore::written(Status status) {
  writing_ = false;
  if (status.ok()) {
    unsaved_secret_.clear();
    run();  // the rules may have changed meanwhile
  } else if (timer_) {
    dirty_ = true;
    timer_->arm(host_->loop(0)->now_ns() + kRulesRetryNs);
    log_line(host_, LogLevel::error, "cannot save the access rules in ", kAccessFilePath, ": ",
             describe(status), "; retrying");
  }
  if (writing_) return;
  for (const auto& done : std::exchange(waiting_, {})) done(!dirty_);
  if (stopped_) std::exchange(stopped_, nullptr)();
}

void RuleStore::stop(Stopped stopped) {
  timer_ = {};
  if (!writing_) return stopped();
  stopped_ = std::move(stopped);
}

}  // namespace grey::kv
