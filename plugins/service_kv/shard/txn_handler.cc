#include "shard/txn_handler.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "shard/txn.h"

namespace grey::kv {
namespace {

// Limits the values in a result, and so what is read for it.
constexpr uint64_t kMaxResultBytes = 16 << 20;

constexpr uint64_t kMostDigits = 20;  // of an int64_t, with its sign

// Exactly as std::to_string() writes it.
bool parse_whole(ByteView digits, int64_t* number) {
  const std::string_view text = text_of(digits);
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *number);
  return error == std::errc() && std::to_string(*number) == text;
}

// The state of a key during the transaction.
struct Slot {
  uint64_t least = 0;  // bytes of the value that the transaction's effect depends on
  bool asked = false;  // the value is part of the result
  StoredKey before;
  bool exists = false;
  uint64_t revision = 0;
  ShardTime expires = 0;
  ByteView value{nullptr, 0};  // in `before`, or in the operation that wrote it
  uint64_t whole_size = 0;     // of the value; `before` may hold less
  bool written = false;

  void forget() {
    exists = false;
    revision = expires = whole_size = 0;
    value = {nullptr, 0};
  }
};
using Slots = std::map<std::string_view, Slot>;

Slots slots_of(const Txn& txn) {
  Slots slots;
  for (const TxnCompare& compare : txn.compares) {
    Slot& slot = slots[text_of(compare.key)];
    slot.least = std::max(slot.least, compare.value.size);
  }
  for (const auto* branch : {&txn.then, &txn.otherwise}) {
    for (const TxnOperation& operation : *branch) {
      Slot& slot = slots[text_of(operation.key)];
      slot.asked = slot.asked || operation.verb == TxnVerb::get;
      const uint64_t needed = operation.verb == TxnVerb::add ? kMostDigits : operation.most;
      slot.least = std::max(slot.least, needed);
    }
  }
  return slots;
}

bool holds(const TxnCompare& compare, const Slot& slot) {
  switch (compare.kind) {
    case CompareKind::revision_is:
      return slot.exists && slot.revision == compare.revision;
    case CompareKind::exists:
      return slot.exists;
    case CompareKind::missing:
      return !slot.exists;
    case CompareKind::value_is:
      return slot.exists && slot.whole_size == compare.value.size &&
             text_of(slot.value).starts_with(text_of(compare.value));
  }
  return false;
}

// Applies one transaction's operations, in order, to the slots of their keys.
class TxnRun {
 public:
  // `room`: the bytes available for values in the result.
  TxnRun(uint64_t revision, uint64_t room) : revision_(revision), room_(room) {}

  // `expires`: from the operation's TTL. The outcome's value may point into this object.
  TxnOutcome perform(const TxnOperation& operation, ShardTime expires, Slot* slot);
  uint64_t room() const { return room_; }

 private:
  TxnOutcome read(const Slot& slot);
  TxnOutcome add(const TxnOperation& operation, ShardTime expires, Slot* slot);
  TxnOutcome append(const TxnOperation& operation, ShardTime expires, Slot* slot);
  void write(const TxnOperation& operation, ByteView value, ShardTime expires, Slot* slot);
  ByteView keep(std::string text) { return view_of(made_.emplace_back(std::move(text))); }

  const uint64_t revision_;
  uint64_t room_;
  std::deque<std::string> made_;  // what slots and outcomes point to
};

// A key without a TTL expires later than any other.
bool is_allowed(uint32_t flags, ShardTime expires, const Slot& slot) {
  constexpr ShardTime kNever = ~ShardTime{0};
  const ShardTime has = slot.expires == 0 ? kNever : slot.expires;
  const ShardTime gets = expires == 0 ? kNever : expires;
  return !((flags & kOnlyIfMissing) != 0 && slot.exists) &&
         !((flags & kOnlyIfPresent) != 0 && !slot.exists) &&
         !((flags & kOnlyIfLasting) != 0 && has != kNever) &&
         !((flags & kOnlyIfExpiring) != 0 && has == kNever) &&
         !((flags & kOnlyIfLater) != 0 && gets <= has) &&
         !((flags & kOnlyIfSooner) != 0 && gets >= has);
}

TxnOutcome TxnRun::perform(const TxnOperation& operation, ShardTime expires, Slot* slot) {
  const TxnOutcome before{slot->exists ? KvCode::ok : KvCode::not_found, slot->revision};
  if ((operation.flags & kAddTtl) != 0 && slot->expires != 0) {
    expires = slot->expires + std::min(operation.ttl_ms, ~slot->expires);
  }
  if (operation.verb == TxnVerb::touch && !slot->exists) return before;
  if (!is_allowed(operation.flags, expires, *slot)) {
    return {KvCode::condition_failed, slot->revision};
  }
  switch (operation.verb) {
    case TxnVerb::get:
      return slot->exists ? read(*slot) : before;
    case TxnVerb::put:
      write(operation, operation.value, expires, slot);
      return {KvCode::ok, revision_};
    case TxnVerb::erase:
      slot->written = slot->written || slot->exists;
      slot->forget();
      return before;
    case TxnVerb::add:
      return add(operation, expires, slot);
    case TxnVerb::append:
      return append(operation, expires, slot);
    case TxnVerb::touch:
      if (slot->whole_size > operation.most) return {KvCode::too_large, slot->revision};
      slot->expires = expires;
      slot->written = true;
      return before;
  }
  return {KvCode::internal};
}

TxnOutcome TxnRun::read(const Slot& slot) {
  if (slot.value.size < slot.whole_size || slot.value.size > room_) return {KvCode::too_large};
  room_ -= slot.value.size;
  return {KvCode::ok, slot.revision, slot.value};
}

TxnOutcome TxnRun::add(const TxnOperation& operation, ShardTime expires, Slot* slot) {
  int64_t number = 0;
  int64_t by = 0;
  std::memcpy(&by, operation.value.data, sizeof(by));
  if (slot->exists && (slot->whole_size > kMostDigits || !parse_whole(slot->value, &number))) {
    return {KvCode::bad_request, slot->revision};
  }
  if (__builtin_add_overflow(number, by, &number)) return {KvCode::too_large, slot->revision};
  const ByteView digits = keep(std::to_string(number));
  write(operation, digits, expires, slot);
  return {KvCode::ok, revision_, digits};
}

TxnOutcome TxnRun::append(const TxnOperation& operation, ShardTime expires, Slot* slot) {
  const uint64_t size = slot->whole_size + operation.value.size;
  if (size > operation.most) return {KvCode::too_large, slot->revision};
  std::string whole;
  whole.reserve(size);
  whole.append(text_of(slot->value)).append(text_of(operation.value));
  write(operation, keep(std::move(whole)), expires, slot);
  return {KvCode::ok, revision_, keep(std::to_string(size))};
}

void TxnRun::write(const TxnOperation& operation, ByteView value, ShardTime expires, Slot* slot) {
  const bool keeps = slot->exists && (operation.flags & kKeepTtl) != 0;
  if (!keeps) slot->expires = expires;
  slot->exists = slot->written = true;
  slot->revision = revision_;
  slot->value = value;
  slot->whole_size = value.size;
}

Status read_slots(Keyspace* keys, bool wants_result, Slots* slots) {
  uint64_t room = kMaxResultBytes;
  bool complete = true;
  for (auto& [key, slot] : *slots) {
    const uint64_t most = slot.least + (wants_result && slot.asked ? room : 0);
    const Status status = keys->read(view_of(key), slot.least, most, &slot.before);
    complete = complete && status.ok();
    if (!status.ok() && status.code != StatusCode::would_block) return status;
    if (!slot.before.exists) continue;
    slot.exists = true;
    slot.revision = slot.before.revision;
    slot.expires = slot.before.timer;
    slot.value = slot.before.value();
    slot.whole_size = slot.before.value_size;
    if (slot.asked) room -= std::min(room, slot.value.size);
  }
  return complete ? ok_status() : make_status(StatusCode::would_block);
}

}  // namespace

Status apply_txn(const ApplyContext& context) {
  Txn txn;
  Status status = decode_txn(context.command(), &txn);
  if (!status.ok()) return status;
  if (txn.is_stamped()) context.advance_clock(txn.stamp);
  const bool wants_result = context.entry->proposal != nullptr;  // only the proposer does
  Slots slots = slots_of(txn);
  status = read_slots(context.keys, wants_result, &slots);
  if (!status.ok()) return status;
  TxnResult result;
  result.succeeded = std::all_of(
      txn.compares.begin(), txn.compares.end(),
      [&](const TxnCompare& compare) { return holds(compare, slots.at(text_of(compare.key))); });
  const uint64_t had_room = std::min(kMaxResultBytes, *context.result_budget_bytes);
  TxnRun run(context.revision(), had_room);
  for (const TxnOperation& operation : result.succeeded ? txn.then : txn.otherwise) {
    Slot& slot = slots.at(text_of(operation.key));
    TxnOutcome outcome = run.perform(operation, context.clock->expiry_of(operation.ttl_ms), &slot);
    if (outcome.code == KvCode::ok && slot.expires != 0) {
      outcome.ttl_ms = context.clock->time_left_ms(slot.expires);
    }
    result.outcomes.push_back(outcome);
  }
  *context.result_budget_bytes -= had_room - run.room();
  for (const auto& [key, slot] : slots) {
    if (!slot.written) continue;
    std::optional<ValueRecord> record;
    if (slot.exists) record = {slot.revision, slot.expires, slot.value};
    context.keys->write(view_of(key), slot.before.timer, record);
  }
  context.outcome->revision = context.revision();
  if (wants_result) context.outcome->value = encode_txn_result(result);
  return ok_status();
}

}  // namespace grey::kv
