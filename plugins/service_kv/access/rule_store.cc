#include "access/rule_store.h"

#include <utility>

#include "access/secrets.h"
#include "grey/host_extras.h"
#include "layout/access_file.h"
#include "layout/small_file.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

constexpr uint64_t kRulesRetryNs = 5'000'000'000;

}  // namespace

RuleStore::RuleStore(Host* host)
    : JobComponent(host->loop(0)), host_(host), keys_(query_interface<DataKeys>(host)) {
  load_status_ = load_access_file(host->files(), keys_.get(), &loaded_rules_);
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
    scope_.spawn(write());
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
  scope_.spawn(write());
}

void RuleStore::forget() {
  load_status_ = make_status(StatusCode::not_found);
  loaded_rules_ = {};
  rules_.clear();
}

Async<bool> RuleStore::saved() {
  if (writing_) co_await scope_.wait(&written_);
  co_return !writing_ && !dirty_;
}

Async<bool> RuleStore::rewrite() {
  if (rules_.empty() || scope_.stopping()) co_return false;
  dirty_ = true;
  scope_.spawn(write());
  const bool is_saved = co_await saved();
  co_return is_saved;
}

Async<> RuleStore::write() {
  if (std::exchange(writing_, true)) co_return;
  // The rules may change during a write.
  while (!scope_.stopping() && std::exchange(dirty_, false)) {
    Status status = ok_status();
    const auto save_files = [this, &status, rules = rules_, secret = unsaved_secret_] {
      if (!rules.empty()) status = save_access_file(host_->files(), keys_.get(), rules);
      if (!status.ok() || secret.empty()) return;
      const std::string line = secret + "\n";
      status = save_small_file(host_->files(), kLocalTokenPath, {line.begin(), line.end()},
                               kFilePrivate);
    };
    const bool has_run = co_await on_worker(scope_.loop(), host_->workers(), save_files);
    if (!status.ok() && !scope_.stopping()) {
      log_line(host_, LogLevel::error, "cannot save the access rules in ", kAccessFilePath, ": ",
               describe(status), "; retrying");
    }
    if (!has_run || !status.ok()) {
      dirty_ = true;
      retry_.set(kRulesRetryNs);
      break;
    }
    unsaved_secret_.clear();
  }
  writing_ = false;
  written_.notify();
}

}  // namespace grey::kv
