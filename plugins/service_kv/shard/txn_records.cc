#include "shard/txn_records.h"

#include <algorithm>

#include "grey/glue/crc32c.h"
#include "shard/txn_steps.h"

namespace grey::kv {
namespace {

constexpr uint8_t kTxnRecordVersion = 1;
constexpr uint8_t kBatchLockVersion = 2;
constexpr uint32_t kEraseBuckets = 16384;  // part of the format
constexpr uint8_t kWriteErases = 0, kWritePuts = 1, kWriteStartsTtl = 2;

Status txn_record_status(uint8_t version, const WireReader& reader) {
  if (version > kTxnRecordVersion) {
    return make_status(StatusCode::incompatible,
                       "a transaction record was written by a newer version; upgrade this node");
  }
  if (version == kTxnRecordVersion && reader.done()) return ok_status();
  return make_status(StatusCode::corruption, "malformed transaction record");
}

void encode_key_write(const KeyWrite& write, WireWriter<>* writer) {
  writer->text(write.key);
  writer->number(write.old_timer);
  write_optional_lease(write.old_lease, writer);
  if (!write.record) return writer->number(kWriteErases);
  writer->number(write.starts_ttl ? kWriteStartsTtl : kWritePuts);
  writer->number(write.record->revision);
  writer->number(write.record->expires_ms);
  writer->bytes(write.record->value);
  write_optional_lease(write.record->lease, writer);
}

KeyWrite decode_key_write(WireReader* reader) {
  KeyWrite write{reader->text(), reader->number<uint64_t>(), std::nullopt,
                 read_optional_lease(reader)};
  const auto form = reader->number<uint8_t>();
  write.starts_ttl = form == kWriteStartsTtl;
  if (form != kWriteErases) {
    write.record = {reader->number<uint64_t>(), reader->number<uint64_t>(), reader->bytes(),
                    read_optional_lease(reader)};
  }
  return write;
}

void encode_lock_members(const Lock& lock, WireWriter<>* writer) {
  writer->number(static_cast<uint32_t>(lock.members.size()));
  for (const LockMember& member : lock.members) {
    write_txn_id(member.id, writer);
    writer->number(member.shards);
    writer->number(member.revision);
    writer->number(member.writes);
    writer->number(static_cast<uint8_t>(member.session.has_value()));
    if (!member.session) continue;
    uint8_t session[kSessionBytes];
    write_session(*member.session, session);
    writer->raw({session, kSessionBytes});
    writer->number(static_cast<uint8_t>(member.held));
    writer->number(static_cast<uint8_t>(member.aborted));
    writer->text(member.recalled);
  }
}

void decode_lock_members(WireReader* reader, Lock* lock) {
  uint64_t writes = 0;
  for (auto count = reader->number<uint32_t>(); count != 0 && reader->ok(); --count) {
    LockMember& member = lock->members.emplace_back();
    member.id = read_txn_id(reader);
    member.shards = reader->number<uint32_t>();
    member.revision = reader->number<uint64_t>();
    member.writes = reader->number<uint32_t>();
    writes += member.writes;
    if (reader->number<uint8_t>() == 0) continue;
    member.session = read_session(reader);
    member.held = reader->number<uint8_t>() != 0;
    member.aborted = reader->number<uint8_t>() != 0;
    member.recalled = reader->text();
    if (member.session->retention_ms == 0 || member.recalled.size() > kMaxRecalledBytes)
      reader->spoil();
  }
  if (writes != lock->writes[0].size() || !lock->writes[1].empty()) reader->spoil();
}

}  // namespace

std::vector<KeyWrite> Lock::writes_at(Branch branch, ShardTime now) const {
  const uint64_t locked_ms = now - std::min(now, time);
  std::vector<KeyWrite> resolved = writes.at(index_of(branch));
  for (KeyWrite& write : resolved) {
    if (!write.starts_ttl) continue;
    write.record->expires_ms += std::min(locked_ms, ~write.record->expires_ms);
  }
  return resolved;
}

std::string txn_record_prefix(TxnRecord kind) {
  return {static_cast<char>(kMetadataPrefix), static_cast<char>(kind)};
}

std::string lock_piece_key(const TxnId& id, uint32_t piece) {
  std::string key = txn_record_prefix(TxnRecord::lock);
  WireWriter writer(&key);
  write_txn_id(id, &writer);
  writer.number(__builtin_bswap32(piece));
  return key;
}

std::string decision_key(const TxnId& id) {
  std::string key = txn_record_prefix(TxnRecord::decision);
  WireWriter writer(&key);
  write_txn_id(id, &writer);
  return key;
}

std::string floor_key(uint32_t node) {
  std::string key = txn_record_prefix(TxnRecord::floor);
  WireWriter(&key).number(node);
  return key;
}

std::string last_erase_key(ByteView key) {
  const auto bucket = static_cast<uint16_t>(crc32c(key) % kEraseBuckets);
  std::string record_key = txn_record_prefix(TxnRecord::last_erase);
  WireWriter(&record_key).number(__builtin_bswap16(bucket));
  return record_key;
}

std::string encode_lock(const Lock& lock) {
  std::string bytes;
  bytes.reserve(kUsualEncodedBytes);
  WireWriter writer(&bytes);
  writer.number(lock.is_batch ? kBatchLockVersion : kTxnRecordVersion);
  writer.number(lock.home);
  writer.number(lock.shards);
  writer.number(lock.age);
  writer.number(lock.epoch);
  writer.number(lock.time);
  writer.number(static_cast<uint32_t>(lock.keys.size()));
  for (const KeyClaim& claim : lock.keys) {
    writer.text(claim.key);
    writer.number(static_cast<uint8_t>(claim.exclusive));
  }
  for (const std::vector<KeyWrite>& writes : lock.writes) {
    writer.number(static_cast<uint32_t>(writes.size()));
    for (const KeyWrite& write : writes) encode_key_write(write, &writer);
  }
  if (lock.is_batch) encode_lock_members(lock, &writer);
  return bytes;
}

Status decode_lock(Lock* lock) {
  WireReader reader(view_of(lock->record));
  const auto version = reader.number<uint8_t>();
  lock->home = reader.number<uint32_t>();
  lock->shards = reader.number<uint32_t>();
  lock->age = reader.number<uint64_t>();
  lock->epoch = reader.number<uint64_t>();
  lock->time = reader.number<uint64_t>();
  for (auto count = reader.number<uint32_t>(); count != 0 && reader.ok(); --count) {
    lock->keys.push_back({reader.text(), reader.number<uint8_t>() != 0});
  }
  for (std::vector<KeyWrite>& writes : lock->writes) {
    for (auto count = reader.number<uint32_t>(); count != 0 && reader.ok(); --count) {
      writes.push_back(decode_key_write(&reader));
    }
  }
  lock->is_batch = version == kBatchLockVersion;
  if (lock->is_batch) decode_lock_members(&reader, lock);
  if (lock->keys.empty()) reader.spoil();
  return txn_record_status(lock->is_batch ? kTxnRecordVersion : version, reader);
}

std::string encode_decision(const Decision& decision) {
  std::vector<uint8_t> bytes;
  bytes.reserve(kUsualEncodedBytes);
  WireWriter writer(&bytes);
  writer.number(kTxnRecordVersion);
  writer.number(static_cast<uint8_t>(decision.branch));
  writer.number(decision.epoch);
  write_participants(decision.participants, &writer);
  writer.text(decision.first_key);
  writer.text(decision.reply);
  return {bytes.begin(), bytes.end()};
}

Status decode_decision(ByteView bytes, Decision* out) {
  WireReader reader(bytes);
  const auto version = reader.number<uint8_t>();
  out->branch = read_branch(&reader);
  out->epoch = reader.number<uint64_t>();
  out->participants = read_participants(&reader);
  out->first_key = reader.text();
  out->reply = reader.text();
  if (out->branch == Branch::none) reader.spoil();
  return txn_record_status(version, reader);
}

std::string encode_floor(const Floor& floor) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(kTxnRecordVersion);
  writer.number(floor.refused);
  writer.number(floor.forgotten);
  return bytes;
}

Status decode_floor(ByteView bytes, Floor* out) {
  WireReader reader(bytes);
  const auto version = reader.number<uint8_t>();
  out->refused = reader.number<uint64_t>();
  out->forgotten = reader.number<uint64_t>();
  return txn_record_status(version, reader);
}

std::string encode_revision_record(uint64_t revision) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(kTxnRecordVersion);
  writer.number(revision);
  return bytes;
}

Status decode_revision_record(ByteView bytes, uint64_t* out) {
  WireReader reader(bytes);
  const auto version = reader.number<uint8_t>();
  *out = reader.number<uint64_t>();
  return txn_record_status(version, reader);
}

}  // namespace grey::kv
