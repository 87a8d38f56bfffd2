#include "lock_contender.h"

#include <utility>

#include "grey/glue/mark.h"
#include "prefix_listing.h"

namespace grey::sim {
namespace {

constexpr char kLockPrefix[] = "lock/{x}/";
// After this, a waiting contender assumes that its connection is dead.
constexpr uint64_t kLongestWaitMs = 2'000;

}  // namespace

LockContender::LockContender(SimCluster* cluster, TxnSender* sender, LeaseClient* leases)
    : cluster_(cluster),
      sender_(sender),
      leases_(leases),
      random_(cluster->world().random().branch()) {}

void LockContender::start() {
  idle_ = stopped_;
  if (idle_) return;
  leases_->grant(kMinLeaseTtlMs, random_.chance(50) ? kLockPrefix : "", [this](LeasePtr lease) {
    lease_ = std::move(lease);
    lease_ ? enqueue() : leave();
  });
}

void LockContender::enqueue() {
  key_ = kLockPrefix + hex_of(lease_->id);
  TxnCall call;
  call.then = {{KvTxnVerb::put, key_, "contender", kOnlyIfMissing, 0, lease_->id}};
  sender_->send(std::move(call), [this](const TxnResponse& response) {
    if (response.results.empty() || response.results[0].code != KvCode::ok) return leave();
    token_ = response.results[0].revision;
    inspect_queue();
  });
}

void LockContender::inspect_queue() {
  if (stopped_) return leave();
  list_prefix(cluster_, &random_, kLockPrefix, [this](const std::optional<StoreContent>& queue) {
    if (!queue) return cluster_->after_ms(100, [this] { inspect_queue(); });
    if (!queue->contains(key_)) return leave();
    const WatchEvent* predecessor = nullptr;
    for (const auto& [key, put] : *queue) {
      const bool is_nearer = !predecessor || put.revision > predecessor->revision;
      if (put.revision < token_ && is_nearer) predecessor = &put;
    }
    predecessor ? wait_for(predecessor->key) : write(random_.between(2, 6));
  });
}

void LockContender::wait_for(const std::string& predecessor) {
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  if (!daemon) return inspect_queue();
  predecessor_exists_ = false;
  stream_.emplace(daemon, WatchScope{predecessor, false, true}, "",
                  static_cast<WatchListener*>(this));
  cluster_->after_ms(kLongestWaitMs, [this, wait = ++waits_] {
    if (stream_ && wait == waits_) stop_waiting();
  });
}

bool LockContender::events(const WatchBatch& batch) {
  predecessor_exists_ = batch.events.back().type == KvEventType::put;
  if (!predecessor_exists_) {
    GREY_MARK("sim: watch: a contender sees its predecessor's key disappear");
    stop_waiting();
  }
  return true;
}

void LockContender::synced() {
  if (!predecessor_exists_) stop_waiting();
}

void LockContender::stop_waiting() {
  stream_.reset();
  cluster_->after_ms(random_.between(1, 20), [this] { inspect_queue(); });
}

// The key with the lock's hash tag is in the lock's shard; the others are spread over all shards.
void LockContender::write(uint64_t writes_left) {
  if (writes_left == 0 || stopped_) return leave();
  const std::string token = std::to_string(token_);
  TxnCall unguarded;
  unguarded.then = {{KvTxnVerb::put, std::string(kUnfencedPrefix) + "a", token}};
  sender_->send(std::move(unguarded), [](const TxnResponse&) {});

  TxnCall guarded;
  guarded.compares = {{KvCompareKind::revision_is, key_, token_}};
  for (const char* name : {"{x}", "a", "b", "c"}) {
    if (guarded.then.empty() ? random_.chance(70) || *name == 'c' : random_.chance(50)) {
      guarded.then.push_back({KvTxnVerb::put, std::string(kFencedPrefix) + name, token});
    }
  }
  sender_->send(std::move(guarded), [this, writes_left](const TxnResponse& response) {
    if (response.code == KvCode::ok && !response.held) {
      GREY_MARK("sim: watch: the guard stops a former lock holder");
      return leave();
    }
    lease_->paused = random_.chance(12);
    const uint64_t delay_ms =
        lease_->paused ? random_.between(lease_->ttl_ms, 2 * lease_->ttl_ms) : random_.below(60);
    cluster_->after_ms(delay_ms, [this, writes_left] {
      lease_->paused = false;
      write(writes_left - 1);
    });
  });
}

void LockContender::leave() {
  if (lease_) leases_->release(std::exchange(lease_, nullptr));
  cluster_->after_ms(random_.between(20, 400), [this] { start(); });
}

}  // namespace grey::sim
