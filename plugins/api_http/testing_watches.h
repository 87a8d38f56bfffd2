// A watch service whose events come from the test.
#ifndef GREY_PLUGINS_API_HTTP_TESTING_WATCHES_H_
#define GREY_PLUGINS_API_HTTP_TESTING_WATCHES_H_

#include <deque>
#include <string>
#include <vector>

#include "grey/testkit/service.h"
#include "watch_memory.h"

namespace grey::http {

// Each event has a new serial.
inline KvEvent fake_event(KvEventType type, std::string_view key, std::string_view value = {}) {
  static uint64_t serial = 0;
  return {type, 0, 7, 0, {}, ++serial, view_of(key), view_of(value)};
}

class FakeWatch final : public testkit::Service<KvWatch> {
 public:
  void release() noexcept override { released = true; }
  void resume() noexcept override { ++resumes; }
  ByteView token() noexcept override { return view_of(position); }
  uint64_t behind_ms() noexcept override { return behind; }

  // `batch` has the fields other than the events and the token.
  bool offer(const std::vector<KvEvent>& events, KvEventBatch batch = {}) const {
    batch.count = static_cast<uint32_t>(events.size());
    batch.events = events.data();
    batch.token = view_of(position);
    return watcher->events(&batch);
  }
  bool put(std::string_view name, std::string_view value) const {
    return offer({fake_event(KvEventType::put, name, value)});
  }

  KvWatcher* watcher = nullptr;
  uint32_t flags = 0;
  std::string key;
  std::string since;
  std::string position = "T";
  uint64_t behind = 3;
  int resumes = 0;
  bool released = false;
};

class FakeWatches final : public testkit::Service<KvWatches> {
 public:
  KvWatch* open(Loop* /*loop*/, const KvWatchRequest* request,
                KvWatcher* watcher) noexcept override {
    FakeWatch& watch = all.emplace_back();
    watch.watcher = watcher;
    watch.flags = request->flags;
    watch.key = string_of(request->key);
    watch.since = string_of(request->since);
    return &watch;
  }

  std::deque<FakeWatch> all;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_TESTING_WATCHES_H_
