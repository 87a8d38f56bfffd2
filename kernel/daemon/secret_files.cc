#include "daemon/secret_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "daemon/small_file.h"

namespace greyd {
namespace {

constexpr size_t kLargest = 1 << 20;

// Another file, or another content, has another state. Empty: there is none.
std::string state_of(const std::string& path) {
  struct stat found = {};
  if (::stat(path.c_str(), &found) != 0) return "";
  return std::to_string(found.st_dev) + "/" + std::to_string(found.st_ino) + "/" +
         std::to_string(found.st_size) + "/" + std::to_string(found.st_ctim.tv_sec) + "." +
         std::to_string(found.st_ctim.tv_nsec);
}

}  // namespace

SecretFile read_secret_file(const std::string& path) {
  SmallFile file = read_small_file(path, kLargest);
  if (!file.exists && file.error.empty()) file.error = path + " does not exist";
  if (::access(path.c_str(), F_OK) == 0 && ::access(path.c_str(), R_OK) != 0) {
    file.error +=
        "; greyd runs as user " + std::to_string(::geteuid()) + ", which needs read permission";
  }
  return {std::move(file.content), std::move(file.error)};
}

SecretFiles::SecretFiles(const ConfigValues& config, grey::Loop* loop, grey::Workers* workers)
    : config_(config), loop_(loop), workers_(workers) {}

grey::Status SecretFiles::read(const char* key, grey::SecretReader* reader,
                               grey::ErrorText* error) noexcept {
  const auto found = config_.find(key);
  if (found == config_.end() || found->second.text.value_or("").empty()) {
    return grey::make_status(grey::StatusCode::not_found, "no such file is configured");
  }
  const std::string& path = *found->second.text;
  const std::string state = state_of(path);  // before reading: a change meanwhile is seen later
  const SecretFile file = read_secret_file(path);
  {
    std::lock_guard lock(mutex_);
    states_[path] = state;
  }
  if (!file.error.empty()) {
    grey::set_error(error, std::string(key) + ": " + file.error);
    return grey::make_status(grey::StatusCode::io_error, "cannot read a configured file");
  }
  reader->content(grey::view_of(file.content));
  return grey::ok_status();
}

void SecretFiles::set_observer(grey::SecretsObserver* observer) noexcept {
  observer_ = observer;
  timer_ = {};
  if (!observer) return;
  timer_ = grey::Ref<grey::Timer>::adopt(loop_->make_timer(&look_task_));
  timer_->arm(loop_->now_ns() + kLookNs);
}

void SecretFiles::reload(ReloadDone done) {
  if (!observer_) {
    if (done) done("");
    return;
  }
  {
    const std::lock_guard lock(mutex_);
    if (reloads_.size() < 2) reloads_.emplace_back();
    if (done) reloads_.back().push_back(std::move(done));
  }
  observer_->on_secrets_changed();
}

void SecretFiles::reloaded(const std::string& problem) {
  std::unique_lock lock(mutex_);
  if (reloads_.empty()) return;
  const std::vector<ReloadDone> waiting = std::move(reloads_.front());
  reloads_.pop_front();
  lock.unlock();
  for (const ReloadDone& done : waiting) done(problem.empty() ? "" : problem + "\n");
}

// A file may lie on a disk that does not answer, so a worker looks.
void SecretFiles::look() {
  const bool asked = grey::submit(workers_, [this] {
    States now;
    {
      std::lock_guard lock(mutex_);
      now = states_;
    }
    for (auto& [path, state] : now) state = state_of(path);
    bool changed = false;
    {
      std::lock_guard lock(mutex_);
      changed = now != states_ && now == seen_;
      seen_ = std::move(now);
    }
    grey::post(loop_, [this, changed] {
      if (changed) reload();
      if (timer_) timer_->arm(loop_->now_ns() + kLookNs);
    });
  });
  if (!asked) timer_->arm(loop_->now_ns() + kLookNs);
}

}  // namespace greyd
