// The part of KvMachine that does transactions. All that one asks of the engine is looked up before
// anything changes; its operations then see each other, and each key is written once.
#include <algorithm>
#include <charconv>
#include <cstring>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "shard/revision.h"
#include "shard/state_machine.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

// What the answer may carry, and so what is read for it.
constexpr uint64_t kMaxResultBytes = 16 << 20;

constexpr uint64_t kMostDigits = 20;  // of an int64_t, with its sign

// Exactly as std::to_string() writes it.
bool parse_whole(ByteView digits, int64_t* number) {
  const std::string_view text = text_of(digits);
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *number);
  return error == std::errc() && std::to_string(*number) == text;
}

// What a key has while the transaction is being done.
struct Slot {
  uint64_t least = kValueHeaderBytes;  // of its record is needed to decide
  bool asked = false;                  // its value is part of the answer
  bool exists = false;
  uint64_t revision = 0;
  ShardTime expires = 0;
  ShardTime timer = 0;         // that it had before
  std::string kept;            // the bytes of its record in the engine
  ByteView value{nullptr, 0};  // of `kept`, or of the operation that wrote it
  uint64_t whole_size = 0;     // of the value: `kept` may hold less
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
    slot.least = std::max(slot.least, kValueHeaderBytes + compare.value.size);
  }
  for (const auto* branch : {&txn.then, &txn.otherwise}) {
    for (const TxnOperation& operation : *branch) {
      Slot& slot = slots[text_of(operation.key)];
      slot.asked = slot.asked || operation.verb == TxnVerb::get;
      const uint64_t needed = operation.verb == TxnVerb::add ? kMostDigits : operation.most;
      slot.least = std::max(slot.least, kValueHeaderBytes + needed);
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

// Does the operations of one transaction, in order, to the slots of their keys.
class TxnRun {
 public:
  // `index`: of its entry. `room`: for values in the answer.
  TxnRun(uint64_t revision, uint64_t room) : revision_(revision), room_(room) {}

  // `expires`: by the operation's time to live. The outcome's value may point into this object.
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

// A key that lasts expires later than any other.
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

}  // namespace

Status KvMachine::execute_txn(ByteView payload) {
  Txn txn;
  Status status = decode_txn(payload, &txn);
  if (!status.ok()) return status;
  if (txn.is_stamped()) advance_clock(txn.stamp);
  // Only this node's client gets an answer.
  const bool answers = entries_[next_].proposal != nullptr;
  Slots slots = slots_of(txn);
  uint64_t room = kMaxResultBytes;
  bool complete = true;
  for (auto& [key, slot] : slots) {
    std::string in_engine(1, static_cast<char>(kDataPrefix));
    Lookup found;
    status = lookup(in_engine.append(key), slot.least,
                    slot.least + (answers && slot.asked ? room : 0), &found);
    complete = complete && status.ok();
    if (status.code == StatusCode::would_block) continue;
    if (!status.ok()) return status;
    slot.exists = found.exists;
    if (!found.exists) continue;
    if (slot.asked) room -= std::min<uint64_t>(room, found.value.size() - kValueHeaderBytes);
    slot.kept = std::move(found.value);
    ValueRecord record;
    status = decode_value_record(view_of(slot.kept), &record);
    if (!status.ok()) return status;
    slot.revision = record.revision;
    slot.expires = slot.timer = record.expires_ms;
    slot.value = record.value;
    slot.whole_size = found.size - kValueHeaderBytes;
    if (has_expired(slot.expires)) slot.forget();
  }
  if (!complete) return make_status(StatusCode::would_block);
  TxnResult result;
  result.succeeded = true;
  for (const TxnCompare& compare : txn.compares) {
    result.succeeded = result.succeeded && holds(compare, slots.at(text_of(compare.key)));
  }
  const uint64_t revision = revision_at(entries_[next_].term, entries_[next_].index);
  const uint64_t had_room = std::min(kMaxResultBytes, answer_room_);
  TxnRun run(revision, had_room);
  for (const TxnOperation& operation : result.succeeded ? txn.then : txn.otherwise) {
    Slot& slot = slots.at(text_of(operation.key));
    result.outcomes.push_back(run.perform(operation, expiry_of(operation.ttl_ms), &slot));
    const bool expires = result.outcomes.back().code == KvCode::ok && slot.expires != 0;
    if (expires) result.outcomes.back().ttl_ms = time_left_ms(slot.expires);
  }
  answer_room_ -= had_room - run.room();
  for (const auto& [key, slot] : slots) {
    if (!slot.written) continue;
    drop_timer(view_of(key), slot.timer);
    if (slot.exists) {
      put_record(view_of(key), {slot.revision, slot.expires, slot.value});
    } else {
      ops_.push_back({WriteKind::erase, 0, engine_key(view_of(key)), {nullptr, 0}});
    }
  }
  outcomes_[next_].revision = revision;
  if (answers) outcomes_[next_].value = encode_txn_result(result);
  return ok_status();
}

}  // namespace grey::kv
