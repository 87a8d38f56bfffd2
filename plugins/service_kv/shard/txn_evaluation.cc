#include "shard/txn_evaluation.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <utility>

#include "grey/kv_batching.h"

namespace grey::kv {
namespace {

constexpr uint64_t kMostDigits = 20;  // of an int64_t, with its sign

// Exactly as std::to_string() writes it.
bool parse_whole(ByteView digits, int64_t* number) {
  const std::string_view text = text_of(digits);
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *number);
  return error == std::errc() && std::to_string(*number) == text;
}

// The state of a key during the transaction.
struct Slot {
  explicit Slot(const StoredKey& stored)
      : exists(stored.exists),
        revision(stored.revision),
        expires(stored.exists ? stored.timer : 0),
        lease(stored.lease),
        value(stored.value()),
        whole_size(stored.value_size) {}

  void forget() {
    exists = false;
    revision = expires = whole_size = 0;
    lease = kNoLease;
    value = {nullptr, 0};
  }
  void set_expiry(const TxnOperation& operation, ShardTime at) {
    const bool extends = (operation.flags & kAddTtl) != 0 && expires != 0;
    new_ttl = new_ttl || !extends;
    expires = at;
  }
  // A missing key counts as 0.
  bool to_integer(int64_t* number) const {
    *number = 0;
    return !exists || (whole_size <= kMostDigits && parse_whole(value, number));
  }

  bool exists;
  uint64_t revision;
  ShardTime expires;
  LeaseId lease;
  ByteView value;       // in the stored key, or in the operation that wrote it
  uint64_t whole_size;  // of the value, of which only the first bytes may have been read
  bool written = false;
  bool new_ttl = false;  // `expires`, if set, is relative to this transaction
};

bool holds(const TxnCompare& compare, const Slot& slot) {
  const auto bound = static_cast<int64_t>(compare.revision);
  int64_t number = 0;
  switch (compare.kind) {
    case CompareKind::at_least:
      return slot.to_integer(&number) && number >= bound;
    case CompareKind::at_most:
      return slot.to_integer(&number) && number <= bound;
    case CompareKind::revision_is:
      return slot.exists && slot.revision == compare.revision;
    case CompareKind::exists:
      return slot.exists;
    case CompareKind::missing:
      return !slot.exists;
    case CompareKind::value_is:
      return slot.exists && slot.whole_size == compare.value.size &&
             text_of(slot.value).starts_with(text_of(compare.value));
    case CompareKind::version_is:  // needs more than the slot
      break;
  }
  return false;
}

// Applies one transaction's operations, in order, to the slots of their keys.
class TxnRun {
 public:
  // `budget`: the bytes available for values in the result.
  TxnRun(uint64_t revision, ShardTime now, uint64_t budget, std::forward_list<std::string>* made)
      : revision_(revision), now_(now), budget_(budget), made_(made) {}

  // `expires`: from the operation's TTL. The outcome's value may point into `made`.
  TxnOutcome perform(const TxnOperation& operation, ShardTime expires, Slot* slot);

 private:
  TxnOutcome read(const Slot& slot);
  TxnOutcome add(const TxnOperation& operation, ShardTime expires, Slot* slot);
  TxnOutcome append(const TxnOperation& operation, ShardTime expires, Slot* slot);
  void write(const TxnOperation& operation, ByteView value, ShardTime expires, Slot* slot);
  ByteView keep(std::string text) { return view_of(made_->emplace_front(std::move(text))); }

  const uint64_t revision_;
  const ShardTime now_;
  uint64_t budget_;
  std::forward_list<std::string>* const made_;  // what slots and outcomes point to
};

// A key without a TTL expires later than any other.
bool is_allowed(uint32_t flags, ShardTime current, ShardTime expires, const Slot& slot) {
  constexpr ShardTime kNever = ~ShardTime{0};
  const ShardTime has = current == 0 ? kNever : current;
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
  // For a key with a lease, this is the TTL that reads report.
  const ShardTime current =
      slot->lease == kNoLease ? slot->expires : now_ + lease_ttl_ms(slot->lease);
  if ((operation.flags & kAddTtl) != 0 && current != 0) {
    expires = current + std::min(operation.ttl_ms, ~current);
  }
  if (operation.verb == TxnVerb::touch && !slot->exists) return before;
  if (!is_allowed(operation.flags, current, expires, *slot)) {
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
      slot->set_expiry(operation, expires);
      slot->lease = kNoLease;
      slot->written = true;
      return before;
  }
  return {KvCode::internal};
}

TxnOutcome TxnRun::read(const Slot& slot) {
  if (slot.value.size < slot.whole_size || slot.value.size > budget_) {
    return {KvCode::too_large, slot.revision};
  }
  budget_ -= slot.value.size;
  return {KvCode::ok, slot.revision, slot.value};
}

TxnOutcome TxnRun::add(const TxnOperation& operation, ShardTime expires, Slot* slot) {
  int64_t number = 0;
  int64_t by = 0;
  std::memcpy(&by, operation.value.data, sizeof(by));
  if (!slot->to_integer(&number)) return {KvCode::bad_request, slot->revision};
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
  if (!keeps) {
    slot->set_expiry(operation, expires);
    slot->lease = operation.lease;
  }
  slot->exists = slot->written = true;
  slot->revision = revision_;
  slot->value = value;
  slot->whole_size = value.size;
}

// The order of the writes is that of their events.
void order_writes(const std::vector<TxnOperation>& operations, std::vector<KeyWrite>* writes) {
  const auto asks = [](const TxnOperation& each) { return (each.flags & kKvInOrder) != 0; };
  if (writes->size() < 2 || std::ranges::none_of(operations, asks)) return;
  std::map<std::string_view, size_t> last_write;
  for (size_t i = 0; i < operations.size(); ++i) {
    if (operations[i].verb != TxnVerb::get) last_write[text_of(operations[i].key)] = i;
  }
  std::ranges::sort(*writes, {}, [&](const KeyWrite& write) { return last_write.at(write.key); });
}

}  // namespace

bool is_failure(TxnVerb verb, KvCode code) {
  return code != KvCode::ok && verb_traits(verb).puts();
}

TxnEvaluation::TxnEvaluation(const Txn* program, uint64_t result_bytes)
    : program_(program), result_bytes_(result_bytes) {
  for (const TxnCompare& compare : program->compares) {
    Key& key = keys_[text_of(compare.key)];
    key.needed = true;
    if (compare.kind == CompareKind::version_is) {
      key.version_compared = true;
      continue;
    }
    const bool numeric = compare.kind >= CompareKind::at_least;
    key.least = std::max(key.least, numeric ? kMostDigits : compare.value.size);
  }
  for (const auto* branch : {&program->then, &program->otherwise}) {
    for (const TxnOperation& operation : *branch) {
      Key& key = keys_[text_of(operation.key)];
      key.needed = key.needed || operation.verb != TxnVerb::put || needs_time_level(operation);
      if (operation.lease != kNoLease) leases_alive_[operation.lease] = false;
      key.asked = key.asked || (operation.verb == TxnVerb::get && !operation.gets_version);
      key.is_rewrite_target = key.is_rewrite_target || verb_traits(operation.verb).rewrites_value;
      key.version_asked = key.version_asked || operation.gets_version;
      key.least =
          std::max(key.least, operation.verb == TxnVerb::add ? kMostDigits : operation.most);
    }
  }
}

Status TxnEvaluation::read(UserKeys* keys) {
  uint64_t budget = result_bytes_;
  Reads reads;
  tracked_since_ = keys->tracked_since();
  is_declined_ = std::ranges::any_of(program_->then, [keys](const TxnOperation& each) {
    return (each.flags & kKvIfUnwatched) != 0 && keys->is_watched(text_of(each.key));
  });
  for (auto& [name, key] : keys_) {
    if (!key.needed && !reads_all_ && !keys->put_must_read(name)) continue;
    const uint64_t most = key.least + (key.asked ? budget : 0);
    Status status = keys->read(view_of(name), key.least, most, &key.stored);
    if (status.ok() && !key.stored.exists && (key.version_compared || key.version_asked)) {
      status = keys->read_last_erase(view_of(name), &key.last_erase);
    }
    reads.add(status);
    if (key.asked) budget -= std::min(budget, key.stored.value().size);
  }
  for (auto& [id, alive] : leases_alive_) reads.add(keys->read_lease_alive(id, &alive));
  return reads.status();
}

Status TxnEvaluation::find_abandoned_key(UserKeys* keys, bool* found) const {
  Reads reads;
  for (const auto& [name, key] : keys_) {
    bool alive = true;
    if (key.stored.lease != kNoLease) reads.add(keys->read_lease_alive(key.stored.lease, &alive));
    *found = *found || !alive;
  }
  return reads.status();
}

bool TxnEvaluation::needs_erase_tracking() const {
  return tracked_since_ == 0 && std::ranges::any_of(keys_, [](const auto& each) {
           return each.second.version_asked && !each.second.stored.exists;
         });
}

// The two forms differ in size. The start of tracking is included because a recovery can undo it,
// and a version from before that must not match.
std::string TxnEvaluation::version_of(const Key& key) const {
  std::string version;
  WireWriter writer(&version);
  if (key.stored.exists) {
    writer.number(key.stored.revision);
    writer.number(key.stored.timer);
  } else {
    writer.number(tracked_since_);
    writer.number(key.last_erase);
    writer.number(key.stored.expired_revision);
  }
  return version;
}

TxnOutcome TxnEvaluation::get_version(const Key& key) {
  const StoredKey& stored = key.stored;
  TxnOutcome outcome{stored.exists ? KvCode::ok : KvCode::not_found, stored.revision,
                     view_of(made_.emplace_front(version_of(key)))};
  outcome.ttl_ms = lease_ttl_ms(stored.lease);
  if (stored.exists) outcome.expires = stored.timer;
  return outcome;
}

bool TxnEvaluation::compares_hold() const {
  if (is_declined_) return false;
  return std::ranges::all_of(program_->compares, [this](const TxnCompare& compare) {
    const Key& key = keys_.at(text_of(compare.key));
    if (compare.kind == CompareKind::version_is) return version_of(key) == text_of(compare.value);
    return holds(compare, Slot(key.stored));
  });
}

BranchEffect TxnEvaluation::run(Branch branch, uint64_t revision, const AppliedClock& clock) {
  BranchEffect effect = run_at(branch, revision, clock.now());
  for (TxnOutcome& outcome : effect.outcomes) {
    if (outcome.expires != 0) outcome.ttl_ms = clock.time_left_ms(outcome.expires);
  }
  return effect;
}

BranchEffect TxnEvaluation::run_at(Branch branch, uint64_t revision, ShardTime now) {
  BranchEffect effect;
  std::map<std::string_view, Slot> slots;
  TxnRun run(revision, now, result_bytes_, &made_);
  const auto& operations = branch == Branch::then ? program_->then : program_->otherwise;
  for (const TxnOperation& operation : operations) {
    const std::string_view key = text_of(operation.key);
    if (operation.gets_version) {
      effect.outcomes.push_back(get_version(keys_.at(key)));
      continue;
    }
    Slot& slot = slots.try_emplace(key, keys_.at(key).stored).first->second;
    TxnOutcome outcome{KvCode::condition_failed, slot.revision};
    if (operation.lease == kNoLease || leases_alive_.at(operation.lease)) {
      const ShardTime expires = operation.ttl_ms == 0 ? 0 : now + std::min(operation.ttl_ms, ~now);
      outcome = run.perform(operation, expires, &slot);
    }
    if (outcome.code == KvCode::ok) outcome.ttl_ms = lease_ttl_ms(slot.lease);
    if (outcome.code == KvCode::ok && slot.expires != 0) {
      outcome.expires = slot.expires;
      outcome.ttl_ms = slot.expires > now ? slot.expires - now : 1;
    }
    effect.fails = effect.fails || is_failure(operation.verb, outcome.code);
    effect.outcomes.push_back(outcome);
  }
  for (const auto& [key, slot] : slots) {
    if (!slot.written) continue;
    std::optional<ValueRecord> record;
    if (slot.exists) record = {slot.revision, slot.expires, slot.value, slot.lease};
    const StoredKey& stored = keys_.at(key).stored;
    effect.writes.push_back(
        {key, stored.timer, record, stored.lease, slot.new_ttl && slot.expires != 0});
  }
  order_writes(operations, &effect.writes);
  return effect;
}

uint64_t TxnEvaluation::stored_bytes() const {
  uint64_t bytes = 0;
  for (const auto& [name, key] : keys_) bytes += key.stored.value_size;
  return bytes;
}

uint64_t TxnEvaluation::rewrite_target_bytes() const {
  uint64_t bytes = 0;
  for (const auto& [name, key] : keys_) bytes += key.is_rewrite_target ? key.stored.value_size : 0;
  return bytes;
}

ShardTime TxnEvaluation::soonest_expiry() const {
  ShardTime soonest = 0;
  for (const auto& [name, key] : keys_) {
    const ShardTime expires = key.stored.exists ? key.stored.timer : 0;
    if (expires != 0 && (soonest == 0 || expires < soonest)) soonest = expires;
  }
  return soonest;
}

}  // namespace grey::kv
