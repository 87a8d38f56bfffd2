#include "shard/inheritance.h"

#include "grey/glue/status.h"
#include "grey/glue/wire.h"
#include "shard/journal_records.h"
#include "shard/lease_records.h"
#include "shard/shard_clock.h"
#include "shard/txn_records.h"
#include "shard/value_record.h"
#include "shard/versioned/keyspace_keys.h"

namespace grey::kv {

namespace {

// The second byte of the engine keys of each kind of record.
struct InheritedKinds {
  const char session = session_generation_bound(0)[1];
  const char session_names = session_names_bound(0)[1];
  const char timer = timer_bound(0)[1];
  const char last_erase = static_cast<char>(TxnRecord::last_erase);
  const char history = history_piece_key(0, 0)[1];
  const char lease = lease_key({})[1];
  const char attachment = attachment_key({}, {nullptr, 0})[1];
  const char journal = journal_key_after(0)[1];
};

uint32_t slot_after(ByteView engine_key, uint64_t prefix_bytes) {
  return slot_of({engine_key.data + prefix_bytes, engine_key.size - prefix_bytes});
}

}  // namespace

InheritedRecord classify_record(ByteView engine_key) {
  if (engine_key.size < 2) return {};
  if (engine_key.data[0] == kDataPrefix) return {Inheritance::key, slot_after(engine_key, 1)};
  static const InheritedKinds kinds;
  const auto kind = static_cast<char>(engine_key.data[1]);
  if (kind == kinds.session || kind == kinds.session_names || kind == kinds.last_erase ||
      kind == kinds.history) {
    return {Inheritance::shared};
  }
  if (kind == kinds.journal) return {Inheritance::journal};
  if (kind == kOldVersionKind || kind == kChangeLogKind || kind == kKeyIndexKind) {
    return {Inheritance::key, slot_after(engine_key, 2)};
  }
  if (kind == kinds.timer && engine_key.size > kTimerPrefixBytes &&
      engine_key.data[kTimerPrefixBytes - 1] == static_cast<uint8_t>(DueKind::key)) {
    return {Inheritance::key, slot_after(engine_key, kTimerPrefixBytes)};
  }
  if (engine_key.size < kAttachmentPrefixBytes) return {};
  const LeaseId lease = lease_id_at(engine_key.data + 2);
  if (kind == kinds.lease) return {Inheritance::lease, lease_slot(lease) % kSlots, lease};
  if (kind != kinds.attachment) return {};
  return {Inheritance::attachment, slot_after(engine_key, kAttachmentPrefixBytes), lease};
}

std::string encode_inherited_tables(const InheritedTables& tables) {
  const std::vector<uint8_t> sessions = encode_session_table(tables.sessions);
  std::string bytes;
  WireWriter writer(&bytes);
  writer.bytes({sessions.data(), sessions.size()});
  writer.text(encode_history_table(tables.history));
  writer.text(encode_journal_table(tables.journal));
  writer.number(tables.tracked_since);
  writer.number(tables.intact_since);
  return bytes;
}

Status decode_inherited_tables(ByteView bytes, InheritedTables* out) {
  WireReader reader(bytes);
  Status status = decode_session_table(reader.bytes(), &out->sessions);
  if (status.ok()) status = decode_history_table(reader.bytes(), &out->history);
  if (status.ok()) status = decode_journal_table(reader.bytes(), &out->journal);
  out->tracked_since = reader.number<uint64_t>();
  out->intact_since = reader.number<uint64_t>();
  if (!status.ok() || reader.done()) return status;
  return make_status(StatusCode::corruption, "malformed tables in a split command");
}

}  // namespace grey::kv
