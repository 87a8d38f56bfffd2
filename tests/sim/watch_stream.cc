#include "watch_stream.h"

#include <algorithm>
#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/plugin.h"

namespace grey::sim {

// The node's side of the connection. A task on its loop destroys it, after the stream.
class WatchStream::Watcher final : public KvWatcher {
 public:
  Watcher(testkit::SimProcess* owner, WatchListener* client) : process(owner), listener(client) {}

  bool is_heard() const { return listener && !process->doomed(); }

  void open(Loop* current, KvService* service, const WatchScope& scope, const std::string& since) {
    if (!is_heard()) return;
    if (!service) return ended(KvCode::starting, "not serving");
    loop = process->loop(current->index());
    KvWatchRequest request{};
    request.struct_size = sizeof(request);
    if (scope.is_prefix) request.flags |= kKvWatchPrefix;
    if (scope.initial && since.empty()) request.flags |= kKvWatchInitial;
    request.key = view_of(scope.key);
    request.since = view_of(since);
    watch = Ref<KvWatch>::adopt(query_interface<KvWatches>(service)->open(loop, &request, this));
  }

  void opened() noexcept override {
    if (is_heard()) listener->opened();
  }
  bool events(const KvEventBatch* batch) noexcept override {
    if (!is_heard()) return true;
    WatchBatch copy{{},
                    batch->listed != 0,
                    batch->txn_shards,
                    string_of(batch->txn_id),
                    string_of(batch->token)};
    for (uint32_t i = 0; i < batch->count; ++i) {
      const KvEvent& event = batch->events[i];
      copy.events.push_back(
          {event.type, string_of(event.key), event.revision, string_of(event.value)});
      std::ranges::copy(event.lease, copy.events.back().lease.begin());
    }
    return listener->events(copy);
  }
  void synced() noexcept override {
    if (is_heard()) listener->synced();
  }
  void ended(KvCode code, const char* message) noexcept override {
    const Ref<KvWatch> released_on_return = std::exchange(watch, {});
    if (is_heard()) listener->ended(code, message);
  }

  testkit::SimProcess* const process;
  WatchListener* listener;           // null once the stream is destroyed
  testkit::SimLoop* loop = nullptr;  // null until the request has arrived
  Ref<KvWatch> watch;
};

WatchStream::WatchStream(SimDaemon* daemon, const WatchScope& scope, const std::string& since,
                         WatchListener* listener)
    : watcher_(std::make_shared<Watcher>(daemon->process(), listener)) {
  daemon->on_service([watcher = watcher_, scope, since](Loop* loop, KvService* service) {
    watcher->open(loop, service, scope, since);
  });
}

// Like the other objects of a crashed process, its watch is never released.
WatchStream::~WatchStream() {
  watcher_->listener = nullptr;
  if (!watcher_->loop) return;
  auto* orphan = std::make_unique<std::shared_ptr<Watcher>>(std::move(watcher_)).release();
  if (!(*orphan)->process->alive()) return;
  (*orphan)->loop->enqueue([orphan] {
    (*orphan)->watch = {};
    delete orphan;
  });
}

bool WatchStream::has_crashed() const {
  return !watcher_->process->alive();
}

void WatchStream::visit(std::function<void(KvWatch*)> function) {
  if (!watcher_->loop || has_crashed()) return;
  watcher_->loop->enqueue([watcher = watcher_, function = std::move(function)] {
    if (watcher->is_heard() && watcher->watch) function(watcher->watch.get());
  });
}

}  // namespace grey::sim
