#include "encryption/key_monitor.h"

#include <algorithm>
#include <cstdio>
#include <string>
#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/sized.h"
#include "grey/glue/status.h"
#include "host/no_signals.h"

namespace greyd {
namespace {

constexpr uint32_t kRefreshOrWouldBlock = 2;  // see KeyRotation::check_keys()

// The remedy comes first, because a long cause may be truncated.
std::string restart_warning(const RestartCheck& result) {
  if (result.problem.empty()) return {};
  return "do not restart this node: it would be unable to decrypt its data. Make the old or a new "
         "master key available, then run greyctl encryption rotate. Cause: " +
         result.problem;
}

std::string pending_rotation_notice(const RestartCheck& result) {
  if (result.pending_master_key.empty()) return {};
  return "a rotation is pending, to master key " + result.pending_master_key +
         "; keep both keys until greyctl encryption rotate succeeds";
}

grey::KeyState key_state_of(KeyManager* keys) {
  grey::KeyState state{};
  state.struct_size = sizeof(state);
  keys->key_state(&state);
  return state;
}

}  // namespace

KeyMonitor::KeyMonitor(KeyManager* keys, grey::Log* log, KeyCheckTimes times)
    : keys_(keys),
      log_(log),
      times_(times),
      is_cheap_(std::string(key_state_of(keys).provider) == "file") {}

KeyMonitor::~KeyMonitor() {
  stop();
  if (thread_.joinable()) thread_.join();
}

void KeyMonitor::start(grey::Notices* notices) {
  const NoSignals no_signals;
  const std::lock_guard lock(mutex_);
  notices_ = notices;
  thread_ = std::thread([this] { run(); });
}

bool KeyMonitor::stop() {
  std::unique_lock lock(mutex_);
  notices_ = nullptr;
  changed_.notify_all();
  return changed_.wait_for(lock, times_.wait, [this] { return !checking_; });
}

void KeyMonitor::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    const auto period = is_cheap_ || !result_.problem.empty() ? times_.short_period : times_.period;
    changed_.wait_for(lock, period,
                      [this] { return checking_ || !unused_keys_.empty() || !notices_; });
    if (!notices_) break;
    if (!std::exchange(checking_, true)) check_began_ = Clock::now();
    const std::vector<uint64_t> unused = std::exchange(unused_keys_, {});
    destroying_ = !unused.empty();
    lock.unlock();
    if (!unused.empty()) destroy(unused);
    check();
    lock.lock();
  }
  checking_ = false;
  changed_.notify_all();
}

void KeyMonitor::check() {
  const std::lock_guard provider_lock(provider_mutex_);
  const RestartCheck result = keys_->check_restart();
  const std::lock_guard lock(mutex_);
  publish(result);
  if (std::exchange(is_awaited_, false)) retained_until_ = Clock::now() + times_.retention;
  checking_ = false;
  changed_.notify_all();
}

void KeyMonitor::destroy(const std::vector<uint64_t>& ids) {
  const std::lock_guard provider_lock(provider_mutex_);
  std::string error = keys_->destroy_keys(ids);
  const std::lock_guard lock(mutex_);
  if (!error.empty()) {
    error = "cannot destroy the unused data keys: " + error;
    if (error != destruction_error_) log_->write(grey::LogLevel::warning, grey::view_of(error));
    next_destruction_ = Clock::now() + times_.short_period;
  }
  destruction_error_ = error;
  destroying_ = false;
  changed_.notify_all();
}

bool KeyMonitor::request_destruction(UnusedKeys* unused) {
  std::unique_lock lock(mutex_);
  const auto is_idle = [this] { return !destroying_ && unused_keys_.empty(); };
  // The latest report counts, even if it withdraws keys that are still waiting for the thread.
  const bool was_idle = is_idle();
  unused_keys_.clear();
  if (unused->ids.empty()) return is_idle();
  if (notices_ && !destroying_ && Clock::now() >= next_destruction_) {
    unused_keys_ = unused->ids;
    changed_.notify_all();
  }
  if (was_idle) changed_.wait_for(lock, times_.wait, is_idle);
  if (is_idle() && !destruction_error_.empty()) unused->reason = destruction_error_;
  return is_idle();
}

bool KeyMonitor::admit_requested_check() {
  const auto now = Clock::now();
  if (now < retained_until_) return false;
  if (is_cheap_) return true;
  const auto restored_at = std::max(burst_restored_at_, now) + times_.min_interval;
  if (restored_at > now + times_.burst * times_.min_interval) return false;
  burst_restored_at_ = restored_at;
  return true;
}

std::optional<RestartCheck> KeyMonitor::latest_result(uint32_t refresh) {
  std::unique_lock lock(mutex_);
  if (refresh != 0 && notices_ && !checking_ && admit_requested_check()) {
    checking_ = true;
    check_began_ = Clock::now();
    changed_.notify_all();
  }
  changed_.wait_until(lock, check_began_ + times_.wait, [this] { return !checking_; });
  // The check may have waited for a rotation, which fetches twice.
  const auto deadline = check_began_ + 3 * keys_->fetch_time() + times_.overdue;
  if (checking_ && result_.problem.empty() && Clock::now() >= deadline) {
    publish({.problem = "the key provider has not responded"});
  }
  if (refresh != kRefreshOrWouldBlock || !checking_) return result_;
  is_awaited_ = true;
  // A problem stands until a check clears it, but an earlier success proves nothing.
  return result_.problem.empty() ? std::nullopt : std::optional(result_);
}

void KeyMonitor::publish(const RestartCheck& result) {
  if (!notices_) return;
  const std::string warning = restart_warning(result);
  if (result.problem != result_.problem) {
    const std::string line = warning.empty() ? "the encryption keys are available again" : warning;
    log_->write(warning.empty() ? grey::LogLevel::info : grey::LogLevel::warning,
                grey::view_of(line));
  }
  result_ = result;
  notices_->set("encryption.keys", grey::NoticeKind::problem, warning.c_str());
  notices_->set("encryption.rotation", grey::NoticeKind::notice,
                pending_rotation_notice(result).c_str());
}

grey::Object* KeyMonitor::query(const char* interface_id) noexcept {
  if (grey::Object* self = Borrowed::query(interface_id)) return self;
  if (grey::Object* lifecycle = lifecycle_.query(interface_id)) return lifecycle;
  return keys_->data_keys()->query(interface_id);
}

grey::Status KeyMonitor::rotate_keys(uint32_t dry_run, grey::KeyState* out,
                                     grey::ErrorText* error) noexcept {
  const std::lock_guard provider_lock(provider_mutex_);
  const grey::Status status = keys_->rotate_keys(dry_run != 0, out, error);
  const std::lock_guard lock(mutex_);
  if (status.ok() && dry_run == 0) publish({});
  retained_until_ = burst_restored_at_ = next_destruction_ = {};
  return status;
}

grey::Status KeyMonitor::check_keys(uint32_t refresh, grey::KeyState* out,
                                    grey::ErrorText* error) noexcept {
  const std::optional<RestartCheck> latest = latest_result(refresh);
  if (!latest) {
    grey::set_error(error, "the key check is still waiting for the key provider");
    return grey::make_status(grey::StatusCode::would_block);
  }
  const RestartCheck& result = *latest;
  if (!result.problem.empty()) {
    grey::set_error(error, restart_warning(result));
    return grey::make_status(grey::StatusCode::failed_precondition, "the node could not restart");
  }
  grey::KeyState state = key_state_of(keys_);
  if (!result.pending_master_key.empty()) {
    std::snprintf(state.master_key, sizeof(state.master_key), "%s",
                  result.pending_master_key.c_str());
  }
  grey::fill_struct(out, state);
  return grey::ok_status();
}

grey::Status KeyMonitor::Lifecycle::destroy_unused_keys(grey::DataKeyUser* user,
                                                        grey::ErrorText* reason) noexcept {
  UnusedKeys unused = monitor_->keys_->find_unused_keys(user);
  const bool has_ended = monitor_->request_destruction(&unused);
  grey::set_error(reason, unused.reason);
  return has_ended ? grey::ok_status() : grey::make_status(grey::StatusCode::would_block);
}

void KeyMonitor::Lifecycle::visit_key_changes(grey::KeyChangeVisitor* visitor) noexcept {
  for (const RingChange& change : monitor_->keys_->journal().changes()) {
    visitor->key_change(change.generation, change.operation.c_str(), change.description.c_str());
  }
}

void KeyMonitor::Lifecycle::acknowledge_key_changes(uint64_t generation) noexcept {
  const std::string error = monitor_->keys_->journal().acknowledge(generation);
  if (!error.empty()) monitor_->log_->write(grey::LogLevel::warning, grey::view_of(error));
}

}  // namespace greyd
