#include "shard/user_keys.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace grey::kv {
namespace {

ByteView user_key_of(ByteView engine_key) {
  return {engine_key.data + 1, engine_key.size - 1};
}

}  // namespace

Status UserKeys::read(ByteView key, uint64_t least, uint64_t most, StoredKey* out) {
  *out = {};
  std::string stored_key(1, static_cast<char>(kDataPrefix));
  stored_key.append(text_of(key));
  Lookup found;
  Status status = batch_->lookup(std::move(stored_key), kMaxValueHeaderBytes + least,
                                 kMaxValueHeaderBytes + most, &found);
  if (!status.ok() || !found.exists) return status;
  ValueRecord record;
  status = decode_value_record(found.value.view(), &record);
  if (!status.ok()) return status;
  out->timer = record.expires_ms;
  const bool expired =
      clock_->has_expired(out->timer) && !txns_->suspends_expiry(text_of(key), out->timer);
  if (is_watched(text_of(key)))
    previous_[string_of(key)] = {expired ? 0 : record.revision, expired};
  if (expired) {
    out->expired_revision = record.revision;
    return status;
  }
  out->exists = true;
  out->revision = record.revision;
  out->lease = record.lease;
  out->value_size = found.size - record.header_bytes();
  out->head = found.value.slice(record.header_bytes(), record.value.size);
  return status;
}

Status UserKeys::read_lease(const LeaseId& id, std::optional<LeaseRecord>* out) {
  out->reset();
  Lookup found;
  const Status status = batch_->lookup(lease_key(id), UINT64_MAX, &found);
  if (!status.ok() || !found.exists) return status;
  return decode_lease(found.value.view(), &out->emplace());
}

Status UserKeys::read_lease_alive(const LeaseId& id, bool* alive) {
  std::optional<LeaseRecord> lease;
  const Status status = read_lease(id, &lease);
  *alive = lease && lease->is_alive(clock_->now());
  return status;
}

Status UserKeys::read_last_erase(ByteView key, uint64_t* revision) {
  *revision = 0;
  if (tracked_since() == 0) return ok_status();
  Lookup found;
  const Status status = batch_->lookup(last_erase_key(key), UINT64_MAX, &found);
  if (!status.ok() || !found.exists) return status;
  return decode_revision_record(found.value.view(), revision);
}

void UserKeys::write(ByteView key, ShardTime old_timer, const std::optional<ValueRecord>& record) {
  store(key, old_timer, record, is_watched(text_of(key)));
}

void UserKeys::write_unwatched(ByteView key, ShardTime old_timer,
                               const std::optional<ValueRecord>& record) {
  store(key, old_timer, record, false);
}

void UserKeys::write_in_turn(ByteView key, ShardTime old_timer,
                             const std::optional<ValueRecord>& record, uint64_t revision) {
  erase_revision_ = revision;
  write(key, old_timer, record);
  erase_revision_ = position_;
  if (is_watched(text_of(key))) previous_[string_of(key)] = {record ? record->revision : 0, false};
}

void UserKeys::store(ByteView key, ShardTime old_timer, const std::optional<ValueRecord>& record,
                     bool is_event) {
  changes_->record(text_of(key), position_);
  erase_timer(key, old_timer);
  if (!record) {
    const ByteView kept = erase(key);
    return is_event ? record_write(kept, record) : void();
  }
  const uint64_t size = record->encoded_bytes();
  uint8_t* bytes = batch_->allocate(size);
  encode_value_record(*record, bytes);
  const ByteView stored_key = engine_key(key);
  batch_->put(stored_key, {bytes, size});
  if (is_event) {
    ValueRecord kept = *record;
    kept.value = {bytes + record->header_bytes(), record->value.size};
    record_write(user_key_of(stored_key), kept);
  }
  if (record->lease != kNoLease) {
    batch_->put(batch_->copy(view_of(attachment_key(record->lease, key))), {nullptr, 0});
  }
  const ShardTime expires = record->expires_ms;
  if (expires == 0) return;
  batch_->put(batch_->copy(view_of(timer_key(expires, key))), {nullptr, 0});
  recheck_timer(expires);
}

void UserKeys::expire(ByteView key, ShardTime timer) {
  changes_->record(text_of(key), position_);
  erase_timer(key, timer);
  const ByteView kept = erase(key);
  if (is_watched(text_of(key))) record_removal(KvEventType::expired, kept, position_);
}

// Returns a copy of the key that lives as long as the batch.
ByteView UserKeys::erase(ByteView key) {
  const ByteView stored_key = engine_key(key);
  batch_->erase(stored_key);
  if (tracked_since() != 0) {
    batch_->put(batch_->copy(view_of(last_erase_key(key))),
                batch_->copy(view_of(encode_revision_record(position_))));
  }
  return user_key_of(stored_key);
}

// The arguments live as long as the batch.
void UserKeys::record_write(ByteView key, const std::optional<ValueRecord>& record) {
  const auto found = previous_.find(text_of(key));
  const Previous previous = found == previous_.end() ? Previous{} : found->second;
  const uint64_t revision = record ? record->revision : erase_revision_;
  if (previous.expired) record_removal(KvEventType::expired, key, revision);
  if (!record) {
    if (previous.revision != 0) record_removal(KvEventType::erase, key, revision);
    return;
  }
  if (previous.revision == revision) return;  // only the TTL has changed
  const ShardTime expires = record->expires_ms;
  const uint64_t ttl_ms = expires == 0 ? lease_ttl_ms(record->lease)
                                       : std::max(expires, clock_->now() + 1) - clock_->now();
  KvEvent event{KvEventType::put, 0, revision, ttl_ms, {}, 0, key, record->value};
  std::ranges::copy(record->lease, event.lease);
  history_->add(event);
}

void UserKeys::record_removal(KvEventType type, ByteView key, uint64_t revision) {
  history_->add({type, 0, revision, 0, {}, 0, key, {nullptr, 0}});
}

void UserKeys::detach(ByteView key, const LeaseId& lease) {
  if (lease != kNoLease) batch_->erase(batch_->copy(view_of(attachment_key(lease, key))));
}

void UserKeys::recheck_timer(ShardTime expires) {
  soonest_expiry_ = soonest_expiry_ == 0 ? expires : std::min(soonest_expiry_, expires);
}

void UserKeys::erase_timer(ByteView key, ShardTime expires) {
  if (expires != 0) batch_->erase(batch_->copy(view_of(timer_key(expires, key))));
}

ByteView UserKeys::engine_key(ByteView key) {
  uint8_t* at = batch_->allocate(key.size + 1);
  at[0] = kDataPrefix;
  std::memcpy(at + 1, key.data, key.size);
  return {at, key.size + 1};
}

}  // namespace grey::kv
