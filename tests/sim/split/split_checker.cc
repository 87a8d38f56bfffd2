#include "split/split_checker.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"
#include "shard/command_type.h"
#include "shard/revision.h"
#include "shard/value_record.h"
#include "split/fork/child_import.h"

namespace grey::sim {
namespace {

EnginePartition::Records keys_in(const EnginePartition::Records& records, kv::SlotRange slots) {
  EnginePartition::Records keys;
  for (const auto& [key, bytes] : records) {
    if (key.front() != kv::kDataPrefix) continue;
    if (slots.contains(kv::slot_of(view_of(key.substr(1))))) keys.emplace(key, bytes);
  }
  return keys;
}

std::string group_text(uint32_t group) {
  return "group " + std::to_string(group);
}

}  // namespace

void SplitChecker::fail(const std::string& violation) {
  if (!checking_) return;
  cluster_->trace("VIOLATION: " + violation);
  cluster_->fail(violation);
}

void SplitChecker::applied(uint32_t group, const CommittedEntry& entry, const EntryEffect& effect,
                           const ShardReplay& replay) {
  for (const KeyUpdate& update : effect.updates)
    check_write(group, update, sealed_.contains(group));
  if (!replay.is_sealed()) sealed_.erase(group);
  if (!replay.is_complete()) complete_.erase(group);
  if (!kv::has_type(view_of(entry.payload), kv::CommandType::split)) {
    if (effect.was_refused && entry.payload.size != 0)
      GREY_MARK("split: sim: an entry follows a seal");
    if (!effect.updates.empty() &&
        replay.txns().split.handover.phase == kv::HandoverPhase::copying) {
      GREY_MARK("split: sim: a write overlaps the copy");
    }
    return;
  }
  const kv::SplitState& state = replay.txns().split;
  if (state.fork.attempt == effect.revision) {
    forks_[state.fork.plan.children] = {state.handover, replay.records()};
  }
  if (replay.is_sealed() && sealed_.insert(group).second) record_seal(group, replay);
  if (replay.txns().split.intake.complete && complete_.insert(group).second) {
    check_inheritance(group, replay);
  }
}

std::optional<EnginePartition::Records> SplitChecker::forked_records(uint32_t child) const {
  const auto& splits = cluster_->members_judge().state().splits;
  const auto fork = forks_.find(splits.contains(child) ? child : child - 1);
  if (cluster_->map().parent_of(child) == 0 || fork == forks_.end()) return std::nullopt;
  EnginePartition::Records records = kv::own_records_of_fork(fork->second.handover);
  for (const auto& [key, bytes] : fork->second.records) {
    const kv::InheritedRecord record = kv::classify_record(view_of(key));
    if (record.is_forked() && record.belongs_to(cluster_->map().slots(child))) {
      records.emplace(key, bytes);
    }
  }
  return records;
}

// The log does not have what a fork has built, so the replicas' engines are compared instead.
void SplitChecker::check_fork(uint32_t machine, uint32_t group, const CommittedEntry& entry) {
  if (entry.index != kv::kForkIndex + 1 || !cluster_->daemon(machine)) return;
  DurableEngine* engine = cluster_->daemon(machine)->durable_engine();
  const auto expected = forked_records(group);
  if (!engine || !expected || kv::epoch_of(entry.term) != 0) return;
  GREY_MARK("split: sim: a forked replica is compared with its parent");
  if (engine->records(group) == *expected) return;
  fail("a fork differs from its parent: " + group_text(group) + " on machine " +
       std::to_string(machine));
}

void SplitChecker::check_write(uint32_t group, const KeyUpdate& update, bool is_sealed) {
  const auto& [key, before, after, time] = update;
  const uint32_t owner = cluster_->map().group_of(view_of(key));
  if (owner != group) {
    fail("two groups serve a slot: " + group_text(group) + " writes " + key + " of " +
         group_text(owner));
  }
  if (is_sealed)
    fail("two groups serve a slot: " + group_text(group) + " writes " + key + " after its seal");
  if (!after || (before && before->revision == after->revision)) return;  // an erase or a touch
  uint64_t& highest = revisions_[key];
  if (after->revision < highest) {
    fail("a revision falls: " + group_text(group) + " writes " + key + " at " +
         std::to_string(after->revision) + " after " + std::to_string(highest));
  }
  highest = std::max(highest, after->revision);
}

void SplitChecker::record_seal(uint32_t group, const ShardReplay& replay) {
  const kv::TxnTable& table = replay.txns();
  seals_[group][table.split.handover.seal_revision] = keys_in(replay.records(), {0, kv::kSlots});
  if (cluster_->map().is_live(group) && !(table.locks.empty() && table.decisions.empty())) {
    fail(group_text(group) + " is sealed with an open transaction");
  }
}

void SplitChecker::check_inheritance(uint32_t group, const ShardReplay& replay) {
  const kv::ShardMap& map = cluster_->map();
  const auto& seals = seals_[map.parent_of(group)];
  const auto seal = seals.find(replay.txns().split.intake.seal_revision);
  if (seal == seals.end())
    return fail(group_text(group) + " is complete without its parent's seal");
  const auto expected = keys_in(seal->second, map.slots(group));
  const auto actual = keys_in(replay.records(), {0, kv::kSlots});
  const auto [wrong, missing] = std::ranges::mismatch(actual, expected);
  if (wrong == actual.end() && missing == expected.end()) {
    GREY_MARK("split: sim: a child equals its sealed parent");
    return;
  }
  const bool is_missing =
      wrong == actual.end() || (missing != expected.end() && missing->first < wrong->first);
  fail("a child differs from its parent: " + group_text(group) +
       (is_missing ? " lacks " : " has a wrong ") +
       (is_missing ? missing : wrong)->first.substr(1));
}

void SplitChecker::forget(uint32_t group) {
  seals_.erase(group);
  forks_.erase(group);
  sealed_.erase(group);
  complete_.erase(group);
  committed_.erase(group);
}

void SplitChecker::check_commits() {
  for (const auto& [children, split] : cluster_->members_judge().state().splits) {
    if (!split.is_committed() || !committed_.insert(children).second) continue;
    if (split.parent > kShards) GREY_MARK("split: sim: a child is split again");
    if (sealed_.contains(split.parent) && complete_.contains(children) &&
        complete_.contains(children + 1))
      continue;
    fail("committed too early: the split of " + group_text(split.parent));
  }
}

}  // namespace grey::sim
