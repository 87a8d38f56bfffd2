// Notices calls to a store that hang, as on an unresponsive mount, where they cannot time out.
#ifndef GREY_CLI_REPOSITORY_WATCHED_STORE_H_
#define GREY_CLI_REPOSITORY_WATCHED_STORE_H_

#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <thread>

#include "repository/object_store.h"

namespace greyctl::backups {

struct StallWatch {
  std::chrono::milliseconds limit{0};
  // Runs on another thread, every second while a call has made no progress for `limit`.
  std::function<void()> on_stall;
};

class WatchedStore final : public ObjectStore {
 public:
  WatchedStore(std::shared_ptr<ObjectStore> store, StallWatch watch);

  std::string location() const override { return store_->location(); }
  void put(const std::string& name, std::string_view bytes) override;
  std::optional<std::string> get(const std::string& name) override;
  void remove(const std::string& name) override;
  void list(const std::string& directory, const std::string& after, const Visitor& visit) override;

 private:
  class Call;

  void watch(const std::stop_token& stop);
  std::chrono::seconds advance_waits();

  const std::shared_ptr<ObjectStore> store_;
  const StallWatch watch_;
  std::mutex mutex_;
  // One for each running call. Counted in ticks, so that a suspended process is not a stall.
  std::list<std::chrono::seconds> waits_;
  std::jthread watcher_;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_WATCHED_STORE_H_
