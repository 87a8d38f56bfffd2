#include "keyspace/range_deleter.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "grey/glue/mark.h"
#include "grey/glue/prefix.h"
#include "shard/versioned/keyspace_command.h"
#include "shard/versioned/keyspace_keys.h"
#include "shard/versioned/keyspace_records.h"
#include "sim_variety.h"

namespace grey::sim {

namespace {

constexpr uint64_t kKeysPerFill = 1'300;
constexpr uint64_t kFilledKeys = (kv::kMaxEntryKeys / kKeysPerFill + 1) * kKeysPerFill;
constexpr uint64_t kLargeDeleteGraceMs = 4'000;
constexpr char kDeletedPrefix[] = "b";

ModelOperation put_in_range(uint64_t number) {
  return {KvVersionedVerb::put, kDeletedPrefix + std::to_string(kFilledKeys + number)};
}

auto records_under(const ShardReplay& replay, const std::string& prefix) {
  return std::pair(replay.records().lower_bound(prefix),
                   replay.records().lower_bound(behind_prefix(prefix)));
}

}  // namespace

RangeDeleter::RangeDeleter(SimCluster* cluster, ChangeObserver* observer)
    : cluster_(cluster),
      random_(cluster->world().random().branch()),
      name_("large" + std::to_string(random_.below(100))),
      root_(keyspace_root(name_)) {
  observer->on_entry.emplace_back(
      [this](uint32_t shard, const CommittedEntry& entry, const EntryEffect& effect,
             const ShardReplay& replay) { applied(shard + 1, entry, effect, replay); });
}

void RangeDeleter::send(const ModelRequest& request, const KeyspaceResponder& done) {
  cluster_->after_ms(random_.between(1, 50),
                     [=, this] { send_keyspace_call(cluster_, &random_, name_, request, done); });
}

void RangeDeleter::fill(uint64_t first) {
  ModelRequest request{{}, {{KvVersionedVerb::put, "a"}, {KvVersionedVerb::put, "d"}}};
  for (uint64_t i = 0; i < kKeysPerFill; ++i) request.operations.push_back(put_in_range(first + i));
  send(request, [this, first](const KeyspaceResponse& response) {
    if (response.code != KvCode::ok) return cluster_->after_ms(200, [=, this] { fill(first); });
    if (first + kKeysPerFill < kFilledKeys) return fill(first + kKeysPerFill);
    filled_ = response.status;
    list("a", 0);
    rewrite();
    erase();
  });
}

void RangeDeleter::list(const std::string& from, uint64_t listed) {
  const ModelOperation rest{
      .key = from, .end = "e", .number = filled_.revision, .flags = kKvInParts};
  send({{}, {rest}, KvConsistency::stale}, [=, this](const KeyspaceResponse& response) {
    if (response.code == kv::kRevisionCompacted) return;
    if (response.code == KvCode::bad_request || response.code == KvCode::too_large) {
      return cluster_->fail("a list in parts is refused in the keyspace " + name_);
    }
    if (response.code != KvCode::ok) return list(from, listed);
    const ModelKeys& part = response.results.at(0).items;
    const auto is_wrong = [&](const auto& each) {
      return each.first < from || each.second.mod_revision > filled_.revision;
    };
    if (std::ranges::any_of(part, is_wrong) ||
        (response.has_more ? part.empty() : listed + part.size() != filled_.keys)) {
      return cluster_->fail("a list differs from its revision in the keyspace " + name_);
    }
    if (response.has_more) return list(part.rbegin()->first + '\0', listed + part.size());
    if (listed != 0) GREY_MARK("sim: keyspace: steps: a list is cut into parts by size");
  });
}

void RangeDeleter::rewrite() {
  if (is_done_ || is_stopped_) return;
  send({{}, {put_in_range(random_.below(kFilledKeys))}},
       [this](const KeyspaceResponse&) { rewrite(); });
}

void RangeDeleter::erase() {
  const std::string end = "c" + std::to_string(attempts_.size());
  Attempt* attempt = &attempts_[root_ + kv::kKeyMark + end];
  const ModelOperation range{
      .verb = KvVersionedVerb::erase, .key = kDeletedPrefix, .end = end, .flags = kKvInParts};
  send({{}, {range}, KvConsistency::linearizable, kLargeDeleteGraceMs},
       [this, attempt](const KeyspaceResponse& response) { erased(attempt, response); });
}

void RangeDeleter::erased(Attempt* attempt, const KeyspaceResponse& response) {
  cluster_->trace("client: large delete: code " +
                  std::to_string(static_cast<uint32_t>(response.code)) + " after " +
                  std::to_string(attempt->steps) + " steps");
  if (response.code == KvCode::too_large && !upgrades(cluster_->options())) {
    return cluster_->fail("a large delete is refused for its size");
  }
  if (response.code != KvCode::ok) {
    attempt->was_refused = response.code != KvCode::unknown_outcome;
    if (attempt->steps != 0) GREY_MARK("sim: keyspace: steps: a large delete is interrupted");
    return cluster_->after_ms(random_.between(200, 1'000), [this] { erase(); });
  }
  is_done_ = true;
  if (attempt->older_keys_left != 0) cluster_->fail("a large delete leaves keys");
  if (response.results.at(0).count != attempt->deleted) cluster_->fail("a large delete miscounts");
  if (attempt->steps > 1) GREY_MARK("sim: keyspace: steps: a large delete succeeds");
}

void RangeDeleter::applied(uint32_t group, const CommittedEntry& entry, const EntryEffect& effect,
                           const ShardReplay& replay) {
  const ByteView payload = view_of(entry.payload);
  const kv::KeyspaceCommandHead head = kv::keyspace_command_head(payload);
  const bool is_step = head.verb == kv::kEraseStep;
  kv::KeyspaceCommand command;
  if (effect.was_refused || head.root != root_ ||
      (!is_step && head.verb != KvVersionedVerb::erase) ||
      !kv::decode_keyspace_command(payload, &command)) {
    return;
  }
  Attempt& attempt = attempts_[string_of(command.first().end)];
  if (!is_step) attempt.began_at = effect.revision;
  const std::string prefix = root_ + kv::kKeyMark + kDeletedPrefix;
  for (const KeyUpdate& update : effect.updates) {
    if (update.key == root_) continue;
    if (update.after || !update.before || !update.key.starts_with(prefix) ||
        update.before->revision > attempt.began_at) {
      return cluster_->fail("a large delete takes the wrong key " + update.key);
    }
    ++attempt.deleted;
  }
  check_remainder(&attempt, replay);
  if (!is_step) return;
  ++attempt.steps;
  if (random_.chance(5)) cluster_->after_ms(0, [this, group] { isolate_leader(group); });
}

void RangeDeleter::check_remainder(Attempt* attempt, const ShardReplay& replay) {
  const std::string root = kv::data_record_key(root_);
  const auto [first, end] = records_under(replay, root + kv::kKeyMark + kDeletedPrefix);
  const auto is_older = [attempt](const auto& record) {
    return key_record_of(view_of(record.second)).value_or(KeyRecord{}).revision <=
           attempt->began_at;
  };
  attempt->older_keys_left = static_cast<uint64_t>(std::count_if(first, end, is_older));
  if (attempt->older_keys_left == 0 && first != end) {
    GREY_MARK("sim: keyspace: steps: a large delete skips a rewritten key");
  }
  if (!replay.records().contains(root)) return;  // a recovery has lost the keyspace
  const auto all = records_under(replay, root + kv::kKeyMark);
  kv::KeyspaceState state;
  if (!kv::decode_keyspace_state(replay.records().at(root), replay.txns(), &state) ||
      std::cmp_not_equal(state.status.keys, std::distance(all.first, all.second))) {
    cluster_->fail("the keyspace " + name_ + " miscounts its keys");
  }
}

void RangeDeleter::isolate_leader(uint32_t group) {
  const uint32_t leader = cluster_->leader_of(group);
  if (is_stopped_ || leader == 0) return;
  cluster_->trace("FAULT: the leader is cut off during a large delete");
  for (uint32_t other = 1; other <= cluster_->size(); ++other) {
    if (other != leader) cluster_->network().block(leader, other);
  }
  cluster_->after_ms(random_.between(200, 2'000), [this] { cluster_->network().unblock_all(); });
}

std::string RangeDeleter::wind_up() const {
  for (const auto& [end, attempt] : attempts_) {
    if (attempt.was_refused && attempt.deleted != 0) return "a refused delete has deleted keys";
  }
  return is_done_ ? "" : "a large delete does not end";
}

}  // namespace grey::sim
