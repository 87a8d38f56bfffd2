#include "shard/batch_steps.h"

#include <algorithm>
#include <map>
#include <span>

#include "grey/glue/mark.h"

namespace grey::kv {
namespace {

// In all of a shard's locks. Part of the log's meaning: a resolve numbers its change sets.
constexpr uint64_t kMaxStagedMembers = 4000;
static_assert(kMaxStagedMembers + kMaxOpenLocks < (uint64_t{1} << kChangeSetBits) - 1);
constexpr uint64_t kAlwaysHeldValueBytes = 64;

Buffer encode_held_state(const HeldState& state) {
  std::string bytes;
  bytes.reserve(kUsualEncodedBytes);
  WireWriter writer(&bytes);
  writer.number(state.revision);
  writer.number(state.time);
  writer.number(state.lag_ms);
  writer.number(static_cast<uint32_t>(state.keys.size()));
  for (const StoredKey& key : state.keys) {
    writer.number(static_cast<uint8_t>(key.exists));
    writer.number(key.revision);
    writer.number(key.timer);
    write_optional_lease(key.lease, &writer);
    writer.number(key.value_size);
    writer.text(key.head.text());
  }
  for (const bool fresh : state.fresh) writer.number(static_cast<uint8_t>(fresh));
  return Buffer::copy_of(view_of(bytes));
}

// Only the proposer reads values and sessions. `awaits_sweep`: as for a prepare, a key exists only
// because of another lock, or its lease has ended.
Status read_held_state(const ApplyContext& context, const TxnPart& part, const Lock& lock,
                       HeldState* state, bool* awaits_sweep) {
  const bool replies = context.entry->proposal != nullptr;
  uint64_t budget = part.result_bytes;
  Reads reads;
  for (const KeyClaim& claim : lock.keys) {
    StoredKey& key = state->keys.emplace_back();
    const uint64_t most =
        replies ? std::clamp(budget, kAlwaysHeldValueBytes, kMaxHeldValueBytes) : 0;
    reads.add(context.keys->read(view_of(claim.key), most, most, &key));
    if (key.value_size > most) key.head = {};
    budget -= std::min<uint64_t>(budget, key.head.size());
    bool alive = true;
    if (key.lease != kNoLease) reads.add(context.keys->read_lease_alive(key.lease, &alive));
    if (!alive || (key.exists && context.clock->has_expired(key.timer))) *awaits_sweep = true;
  }
  WireReader sessions(part.body);
  while (replies && sessions.ok() && sessions.remaining() >= kSessionBytes) {
    bool fresh = false;
    reads.add(context.sessions->is_fresh(read_session(&sessions), &fresh));
    state->fresh.push_back(fresh);
  }
  return reads.status();
}

void add_batch_lock(const ApplyContext& context, const TxnPart& part, Lock* lock) {
  lock->is_batch = true;
  lock->id = part.id;
  lock->age = part.age;
  lock->home = part.home;
  lock->shards = part.shards;
  lock->epoch = part.epoch;
  context.txns->add_lock(*lock);
  context.outcome->revision = context.revision();
}

uint64_t staged_members(const TxnTable& table) {
  uint64_t members = 0;
  for (const auto& [id, lock] : table.locks) members += lock->released ? 0 : lock->members.size();
  return members;
}

}  // namespace

bool decode_held_state(ByteView bytes, HeldState* out) {
  WireReader reader(bytes);
  out->revision = reader.number<uint64_t>();
  out->time = reader.number<uint64_t>();
  out->lag_ms = reader.number<uint64_t>();
  for (auto count = reader.number<uint32_t>(); count != 0 && reader.ok(); --count) {
    StoredKey& key = out->keys.emplace_back();
    key.exists = reader.number<uint8_t>() != 0;
    key.revision = reader.number<uint64_t>();
    key.timer = reader.number<uint64_t>();
    key.lease = read_optional_lease(&reader);
    key.value_size = reader.number<uint64_t>();
    key.head = Buffer::copy_of(reader.bytes());
  }
  while (reader.ok() && reader.remaining() != 0)
    out->fresh.push_back(reader.number<uint8_t>() != 0);
  return reader.done();
}

Status apply_hold(const ApplyContext& context, const TxnPart& part) {
  Lock lock;
  lock.keys = claims_of(part.program);
  lock.time = context.clock->now();
  const ShardTime estimate = UINT64_MAX - context.clock->time_left_ms(UINT64_MAX);
  HeldState state{context.revision(), lock.time, estimate - std::min(estimate, lock.time), {}, {}};
  bool awaits_sweep = false;
  const Status status = read_held_state(context, part, lock, &state, &awaits_sweep);
  if (!status.ok()) return status;
  if (awaits_sweep || lock.keys.empty() || context.txns->table().open_lock(part.id)) {
    context.outcome->code = kKeyLocked;
  } else if (context.txns->is_full()) {
    context.outcome->code = KvCode::busy;
  } else {
    add_batch_lock(context, part, &lock);
    if (context.entry->proposal) context.outcome->value = encode_held_state(state);
  }
  return status;
}

Status apply_stage(const ApplyContext& context, const TxnPart& part) {
  const TxnTable& table = context.txns->table();
  const Lock* held = table.open_lock(part.id);
  Lock staged;
  staged.record = string_of(part.body);
  if (!held || !held->is_batch || !held->members.empty()) {
    GREY_MARK("txn: a batch has lost its lock before it is staged");
    context.outcome->code = kKeyLocked;
  } else if (!decode_lock(&staged).ok() || !staged.is_batch || staged.keys != held->keys) {
    context.outcome->code = KvCode::internal;
  } else if (context.txns->is_full() ||
             staged_members(table) + staged.members.size() > kMaxStagedMembers) {
    context.outcome->code = KvCode::busy;
  } else {
    staged.time = held->time;
    staged.skipped_timer = held->skipped_timer;
    context.txns->release_lock(part.id);
    add_batch_lock(context, part, &staged);
  }
  return ok_status();
}

Status remember_members(const ApplyContext& context, const TxnList& list) {
  std::vector<SessionWrite> writes;
  for (const auto& [id, branch] : list.items) {
    const Lock* lock = context.txns->table().open_lock(id);
    if (!lock || branch != Branch::then) continue;
    for (const LockMember& member : lock->members) {
      if (!member.session) continue;
      const KvCode code = member.held ? KvCode::ok : KvCode::condition_failed;
      writes.push_back({*member.session,
                        {member.session->serial, member.session->fingerprint, code,
                         member.aborted ? 0 : member.revision, std::string(member.recalled)}});
    }
  }
  if (writes.empty()) return ok_status();
  return context.sessions->remember_all(writes, context.entry->timestamp_ms);
}

void write_members(const ApplyContext& context, const Lock& lock,
                   const std::vector<KeyWrite>& writes) {
  // The resolve moves expiries, so the combiner could not know the timers of earlier members.
  std::map<std::string_view, ShardTime> timers;
  std::span<const KeyWrite> rest = writes;
  for (const LockMember& member : lock.members) {
    if (rest.empty()) return;
    for (const KeyWrite& write : rest.first(member.writes)) {
      ShardTime& timer = timers.try_emplace(write.key, write.old_timer).first->second;
      context.keys->detach(view_of(write.key), write.old_lease);
      context.keys->write_in_turn(view_of(write.key), timer, write.record, member.revision);
      timer = write.record ? write.record->expires_ms : 0;
    }
    rest = rest.subspan(member.writes);
    context.history->end_change_set({member.shards, member.id});
  }
}

}  // namespace grey::kv
