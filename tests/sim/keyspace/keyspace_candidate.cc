#include "keyspace/keyspace_candidate.h"

#include <algorithm>

#include "grey/glue/mark.h"
#include "grey/kv_leases.h"

namespace grey::sim {

namespace {

ModelOperation oldest_candidate() {
  return {.key = "m", .end = "n", .limit = 1, .flags = kKvKeysOnly, .by_creation = true};
}

// 0 if the result is empty.
int64_t creation_of(const ModelResult& result) {
  return result.items.empty() ? 0 : result.items.begin()->second.create_revision;
}

}  // namespace

KeyspaceCandidate::KeyspaceCandidate(SimCluster* cluster, const KeyspaceTruth* truth, int64_t lease)
    : cluster_(cluster),
      random_(cluster->world().random().branch()),
      truth_(truth),
      lease_(lease) {}

void KeyspaceCandidate::send(const ModelRequest& request, const KeyspaceResponder& done) {
  cluster_->after_ms(random_.between(1, 200), [=, this] {
    if (!is_stopped_) send_keyspace_call(cluster_, &random_, truth_->name(), request, done);
  });
}

ModelOperation KeyspaceCandidate::next_put() {
  return {.verb = KvVersionedVerb::put,
          .key = key(),
          .value = key() + "-" + std::to_string(++values_),
          .lease = lease_};
}

ModelOperation KeyspaceCandidate::still_has_key() const {
  return {
      .verb = KvVersionedVerb::compare, .key = key(), .number = created_at_, .by_creation = true};
}

// The lease is never renewed, so some expire while their candidate waits or owns the lock.
void KeyspaceCandidate::start() {
  const auto ttl_ms = static_cast<int64_t>(random_.between(kMinLeaseTtlMs, 2 * kMinLeaseTtlMs));
  send({{}, {{.verb = KvVersionedVerb::grant, .number = ttl_ms, .lease = ++lease_}}},
       [this](const KeyspaceResponse& response) {
         response.code == KvCode::ok ? enter() : start();
       });
}

void KeyspaceCandidate::enter() {
  send({{}, {next_put(), {.key = key()}, oldest_candidate()}},
       [this](const KeyspaceResponse& response) {
         if (response.code == KvCode::unknown_outcome) return enter();
         if (response.code != KvCode::ok) return start();
         created_at_ = creation_of(response.results.at(1));
         position_read(response);
       });
}

void KeyspaceCandidate::await_turn() {
  ModelOperation predecessor = oldest_candidate();
  predecessor.flags |= kKvDescending;
  predecessor.max_create_revision = created_at_ - 1;
  send({{}, {{.key = key()}, predecessor}}, [this](const KeyspaceResponse& response) {
    if (response.code != KvCode::ok) return await_turn();
    creation_of(response.results.front()) == created_at_ ? position_read(response) : start();
  });
}

void KeyspaceCandidate::position_read(const KeyspaceResponse& response) {
  const int64_t other = creation_of(response.results.back());
  if (other != 0 && other < created_at_) return await_turn();
  if (other == 0) GREY_MARK("sim: keyspace: steps: a lock passes to a waiting candidate");
  acquired_at_ = response.status.revision;
  require_ownership(acquired_at_);
  proclaim();
}

void KeyspaceCandidate::proclaim() {
  send({still_has_key(), {next_put()}}, [this](const KeyspaceResponse& response) {
    if (response.code != KvCode::ok) return resign();
    if (response.results.empty()) {
      GREY_MARK("sim: keyspace: steps: the write of a former owner is refused");
      return start();
    }
    // A restore or a recovery can bring back an older candidate.
    const int64_t revision = response.status.revision;
    if (is_continuous(truth_->history(), acquired_at_, revision)) require_ownership(revision);
    random_.chance(60) ? proclaim() : resign();
  });
}

void KeyspaceCandidate::resign() {
  send({still_has_key(), {{KvVersionedVerb::erase, key()}}},
       [this](const KeyspaceResponse&) { start(); });
}

void KeyspaceCandidate::require_ownership(int64_t revision) {
  const auto keys = truth_->history().find(revision);
  const auto is_older = [this](const auto& each) {
    return oldest_candidate().covers(each.first) && each.second.create_revision < created_at_;
  };
  if (keys == truth_->history().end() || !keys->second.contains(key()) ||
      std::ranges::any_of(keys->second, is_older)) {
    cluster_->fail(key() + " owns a lock out of turn in the keyspace " + truth_->name() +
                   " at revision " + std::to_string(revision));
  }
}

}  // namespace grey::sim
