#include "repository/watched_store.h"

#include <algorithm>
#include <utility>

#include "repository/pause.h"

namespace greyctl::backups {

class WatchedStore::Call {
 public:
  explicit Call(WatchedStore* store) : store_(store) {
    const std::lock_guard lock(store_->mutex_);
    wait_ = store_->waits_.emplace(store_->waits_.end(), 0);
  }
  ~Call() {
    const std::lock_guard lock(store_->mutex_);
    store_->waits_.erase(wait_);
  }
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  void note_progress() {
    const std::lock_guard lock(store_->mutex_);
    *wait_ = std::chrono::seconds(0);
  }

 private:
  WatchedStore* const store_;
  std::list<std::chrono::seconds>::iterator wait_;
};

WatchedStore::WatchedStore(std::shared_ptr<ObjectStore> store, StallWatch watch)
    : store_(std::move(store)),
      watch_(std::move(watch)),
      watcher_(std::bind_front(&WatchedStore::watch, this)) {}

void WatchedStore::put(const std::string& name, std::string_view bytes) {
  const Call call(this);
  store_->put(name, bytes);
}

std::optional<std::string> WatchedStore::get(const std::string& name) {
  const Call call(this);
  return store_->get(name);
}

void WatchedStore::remove(const std::string& name) {
  const Call call(this);
  store_->remove(name);
}

void WatchedStore::list(const std::string& directory, const std::string& after,
                        const Visitor& visit) {
  Call call(this);
  store_->list(directory, after, [&](std::string_view name) {
    call.note_progress();
    visit(name);
  });
}

void WatchedStore::watch(const std::stop_token& stop) {
  try {
    while (true) {
      pause_for(std::chrono::seconds(1), stop);
      if (advance_waits() > watch_.limit) watch_.on_stall();
    }
  } catch (const Cancelled&) {
    return;
  }
}

// Returns the longest.
std::chrono::seconds WatchedStore::advance_waits() {
  const std::lock_guard lock(mutex_);
  std::chrono::seconds longest{0};
  for (std::chrono::seconds& wait : waits_) longest = std::max(longest, ++wait);
  return longest;
}

}  // namespace greyctl::backups
