#include "keyspace/keyspace_watcher.h"

#include <iterator>
#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/mark.h"
#include "grey/glue/plugin.h"
#include "grey/kv_watch.h"

namespace grey::sim {

// The node's side of a connection.
class KeyspaceWatcher::Stream final : public KvVersionedWatcher {
 public:
  Stream(testkit::SimProcess* node, KeyspaceWatcher* client) : process(node), owner(client) {}

  bool is_heard() const { return owner && !process->doomed(); }

  void open(Loop* current, KvService* service) {
    if (!is_heard()) return;
    if (!service) return owner->disconnect();
    loop = process->loop(current->index());
    const KvVersionedWatchRequest request{sizeof(request),
                                          kKvWithItems | kKvCreateKeyspace,
                                          view_of(owner->truth_->name()),
                                          view_of(owner->range_.key),
                                          view_of(owner->range_.end),
                                          owner->next_,
                                          0};
    watch = Ref<KvVersionedWatch>::adopt(
        query_interface<KvVersioned>(service)->watch(loop, &request, this));
  }

  void visit() {
    if (!is_heard() || !watch) return;
    // Like an etcd client that requires a leader.
    if (watch->silent_ms() > 3'000) return owner->disconnect();
    watch->resume();
    owner->advance(watch->progress(), {});
  }

  void opened(const KvKeyspaceStatus*) noexcept override {}
  bool events(const KvVersionedEvent* events, uint64_t count,
              const KvKeyspaceStatus*) noexcept override {
    if (!is_heard()) return true;
    if (!owner->is_settling_ && owner->random_.chance(10)) return false;
    ModelEvents copy;
    for (uint64_t i = 0; i < count; ++i) {
      const KvVersionedItem& item = events[i].item;
      const bool is_ordered =
          item.mod_revision >= (i == 0 ? owner->next_ : events[i - 1].item.mod_revision);
      const ModelEvent event{model_item_of(item), model_item_of(events[i].previous)};
      if (!is_ordered ||
          !copy.try_emplace({item.mod_revision, string_of(item.key)}, event).second) {
        owner->cluster_->fail("a keyspace's watch repeats or reorders an event");
      }
    }
    owner->advance(events[count - 1].item.mod_revision, std::move(copy));
    return true;
  }
  void ended(KvCode code, const char*, const KvKeyspaceStatus* status) noexcept override {
    const Ref<KvVersionedWatch> released_on_return = std::exchange(watch, {});
    if (is_heard()) owner->ended(code, *status);
  }

  testkit::SimProcess* const process;
  KeyspaceWatcher* owner;            // null once it has disconnected
  testkit::SimLoop* loop = nullptr;  // null until the request has arrived
  Ref<KvVersionedWatch> watch;
};

KeyspaceWatcher::KeyspaceWatcher(SimCluster* cluster, const KeyspaceTruth* truth,
                                 ModelOperation range)
    : cluster_(cluster),
      random_(cluster->world().random().branch()),
      truth_(truth),
      range_(std::move(range)) {}

void KeyspaceWatcher::start() {
  if (is_finished_) return;
  step();
  cluster_->after_ms(random_.between(1, 600), [this] { start(); });
}

void KeyspaceWatcher::step() {
  if (!stream_) return connect();
  if (!stream_->process->alive() || (!is_settling_ && random_.chance(rewinds_often_ ? 70 : 10)))
    return disconnect();
  if (stream_->loop) stream_->loop->enqueue([stream = stream_] { stream->visit(); });
}

void KeyspaceWatcher::connect() {
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  const ModelHistory& history = truth_->history();
  if (!daemon || history.empty()) return;
  if (next_ == 0 || (!is_settling_ && random_.chance(rewinds_often_ ? 95 : 30))) {
    next_ =
        std::next(history.begin(), static_cast<ptrdiff_t>(random_.below(history.size())))->first;
  }
  stream_ = std::make_shared<Stream>(daemon->process(), this);
  daemon->on_service(
      [stream = stream_](Loop* loop, KvService* service) { stream->open(loop, service); });
}

// Like the other objects of a crashed process, its watch is never released.
void KeyspaceWatcher::disconnect() {
  if (!stream_) return;
  auto* orphan = new std::shared_ptr<Stream>(std::move(stream_));
  Stream& stream = **orphan;
  stream.owner = nullptr;
  if (!stream.loop || !stream.process->alive()) return;
  stream.loop->enqueue([orphan] {
    (*orphan)->watch = {};
    delete orphan;
  });
}

void KeyspaceWatcher::finish() {
  is_finished_ = true;
  disconnect();
}

void KeyspaceWatcher::advance(int64_t last, ModelEvents events) {
  if (last < next_) return;
  const std::optional<ModelEvents> expected = events_of(truth_->history(), range_, next_, last);
  for (const auto& [id, event] : expected.value_or(ModelEvents{})) {
    // The previous version may have been compacted.
    if (id.first <= truth_->compacted() && events.contains(id) &&
        events.at(id).previous == ModelItem{}) {
      events.at(id).previous = event.previous;
    }
  }
  if (!events.empty()) GREY_MARK("sim: keyspace: a watch receives events");
  if (expected != events) {
    cluster_->fail("a watch of the keyspace " + truth_->name() +
                   " has wrong events from revision " + std::to_string(next_) + " to " +
                   std::to_string(last));
  }
  next_ = last + 1;
}

void KeyspaceWatcher::ended(KvCode code, const KvKeyspaceStatus& status) {
  disconnect();
  if (code != static_cast<KvCode>(kKvCompacted)) return;
  GREY_MARK("sim: keyspace: a watch is compacted");
  if (next_ >= status.compacted || status.compacted > truth_->compacted()) {
    cluster_->fail("a watch of the keyspace " + truth_->name() + " from revision " +
                   std::to_string(next_) + " is compacted at " + std::to_string(status.compacted));
  }
  next_ = status.compacted;
}

}  // namespace grey::sim
