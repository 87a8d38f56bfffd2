#include "versioned/keyspace_janitor.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "shard/versioned/keyspace_keys.h"
#include "versioned/keyspace_call.h"

namespace grey::kv {

namespace {

constexpr uint64_t kJanitorPeriodNs = 2'000'000'000;
constexpr uint64_t kDefaultKeyspaceRetentionNs = 3'600'000'000'000;
// History is compacted in so many steps per retention.
constexpr uint64_t kCompactionSteps = 16;

}  // namespace

// On its router's loop.
class KeyspaceJanitor::LoopJanitor : public std::enable_shared_from_this<LoopJanitor> {
 public:
  LoopJanitor(Router* router, uint64_t retention_ms)
      : router_(router), retention_ms_(retention_ms) {}

  Loop* loop() const { return router_->own_loop(); }

  void visit_shards() {
    if (router_->refusal() == KvCode::starting ||
        router_->current_topology()->control->cluster.level < kKeyspaceLevel) {
      return;
    }
    for (ShardReplica* replica : router_->replicas()) {
      const uint32_t group = replica->group_number();
      if (group == kControlGroup || !replica->machine() || !replica->leads() ||
          !replica->owns_slots()) {
        continue;
      }
      Visit& last = visits_[group];
      const Stamp stamp{replica->status().term, replica->machine()->keyspaces().generation()};
      if (last.calls != 0 || (last.stamp == stamp && wall_ms() < last.due_ms)) continue;
      last = {stamp, UINT64_MAX};
      call(group, keyspace_verb("", kListKeyspaces),
           [this, group](const KeyspaceReply& reply) { listed(group, reply); });
    }
  }

 private:
  // The shard's term, and AppliedKeyspaces::generation().
  using Stamp = std::pair<uint64_t, uint64_t>;
  struct Visit {
    Stamp stamp;
    uint64_t due_ms = 0;  // of the next one, unless a keyspace changes
    uint32_t calls = 0;
  };

  uint64_t wall_ms() const { return router_->host()->clock()->wall_ms(); }

  // A stale read leaves a quiescent shard asleep.
  void call(uint32_t group, Buffer command, KeyspaceDone next) {
    ++visits_[group].calls;
    call_keyspace(
        router_,
        {std::move(command),
         loop()->now_ns() + kDefaultTimeoutNs,
         KvConsistency::stale,
         false,
         {},
         group},
        [self = shared_from_this(), group, next = std::move(next)](const KeyspaceReply& reply) {
          Visit& visit = self->visits_[group];
          --visit.calls;
          if (reply.code != KvCode::ok) visit.due_ms = 0;
          if (reply.code == KvCode::ok) next(reply);
        });
  }

  void listed(uint32_t group, const KeyspaceReply& reply) {
    for (const KvVersionedItem& item : reply.items) {
      WireReader reader(item.value);
      const KeyspaceState state = read_keyspace_state(&reader);
      const bool ages = retention_ms_ != 0 && state.oldest_ms != 0;
      const uint64_t due_ms =
          ages ? state.oldest_ms + retention_ms_ + retention_ms_ / kCompactionSteps : UINT64_MAX;
      visits_[group].due_ms = std::min(visits_[group].due_ms, due_ms);
      if (state.has_garbage() || due_ms <= wall_ms()) trim(group, keyspace_root(text_of(item.key)));
    }
  }

  void trim(uint32_t group, const std::string& root) {
    call(group, keyspace_verb(root, kTrimKeyspace, static_cast<int64_t>(retention_ms_)),
         [this, group, root](const KeyspaceReply& reply) {
           if (reply.results.front().more != 0) trim(group, root);
         });
  }

  Router* const router_;
  const uint64_t retention_ms_;
  std::map<uint32_t, Visit> visits_;  // by group
};

KeyspaceJanitor::KeyspaceJanitor(RouterShared* shared)
    : loop_(shared->host->loop(0)), timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {
  const uint64_t retention_ns =
      shared->host->config()->duration_ns("keyspace_retention", kDefaultKeyspaceRetentionNs);
  for (const auto& router : shared->routers) {
    loops_.push_back(std::make_shared<LoopJanitor>(router.get(), retention_ns / kNsPerMs));
  }
  timer_->arm(loop_->now_ns() + kJanitorPeriodNs);
}

void KeyspaceJanitor::run() noexcept {
  for (const auto& each : loops_) post(each->loop(), [each] { each->visit_shards(); });
  timer_->arm(loop_->now_ns() + kJanitorPeriodNs);
}

void KeyspaceJanitor::stop(Stopped stopped) {
  timer_ = {};
  stopped();
}

}  // namespace grey::kv
