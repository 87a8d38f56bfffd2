#include "shard/versioned/keyspace_records.h"

#include <algorithm>

#include "grey/glue/mark.h"
#include "layout/revision_floor.h"
#include "shard/txn_table.h"

namespace grey::kv {
namespace {

constexpr uint8_t kKeyspaceStateVersion = 1;
// In the leader's term.
constexpr uint64_t kTermJumpsBit = uint64_t{1} << 63U;
constexpr uint64_t kShortFloorBit = uint64_t{1} << 62U;

template <typename State, typename Visit>
void visit_state_numbers(State& state, Visit visit) {
  visit(state.status.revision);
  visit(state.status.compacted);
  visit(state.status.term);
  visit(state.status.keys);
  visit(state.status.bytes);
  visit(state.status.history_bytes);
  visit(state.id);
  visit(state.written);
  visit(state.offset);
  visit(state.trimmed);
  visit(state.oldest_ms);
}

void continue_after_loss(uint64_t shard_revision, KeyspaceState* state) {
  KvKeyspaceStatus& status = state->status;
  uint64_t resumed = state->resumed_revision(shard_revision);
  if (state->has_short_floor) {
    GREY_MARK("keyspace: the revision jumps to the short floor");
    resumed = revision_after_loss(static_cast<uint64_t>(status.revision), resumed);
  }
  status.revision = std::max(status.revision + 1, static_cast<int64_t>(resumed));
  status.compacted = status.revision;
  if (state->term_jumps) status.term = std::max(status.term, resumed);
}

}  // namespace

uint64_t KeyspaceState::resumed_revision(uint64_t shard_revision) const {
  return (has_short_floor ? shortened_floor(shard_revision) : shard_revision) + offset;
}

bool KeyspaceState::is_below_short_floor(uint64_t wall_ms) const {
  return static_cast<uint64_t>(status.revision) <= short_floor(wall_ms) + offset;
}

void write_keyspace_state(const KeyspaceState& state, WireWriter<>* writer) {
  writer->number(kKeyspaceStateVersion);
  writer->number(static_cast<uint8_t>(state.phase));
  visit_state_numbers(state, [writer](auto each) { writer->number(static_cast<uint64_t>(each)); });
  writer->number(state.leader_term | (state.term_jumps ? kTermJumpsBit : 0) |
                 (state.has_short_floor ? kShortFloorBit : 0));
}

KeyspaceState read_keyspace_state(WireReader* reader) {
  KeyspaceState state;
  const auto version = reader->number<uint8_t>();
  state.phase = static_cast<KeyspacePhase>(reader->number<uint8_t>());
  if (version != kKeyspaceStateVersion || state.phase > KeyspacePhase::deleting) reader->spoil();
  visit_state_numbers(state, [reader]<typename Number>(Number& each) {
    each = static_cast<Number>(reader->number<uint64_t>());
  });
  const auto marked_term = reader->number<uint64_t>();
  state.leader_term = marked_term & ~(kTermJumpsBit | kShortFloorBit);
  state.term_jumps = (marked_term & kTermJumpsBit) != 0;
  state.has_short_floor = (marked_term & kShortFloorBit) != 0;
  return state;
}

bool decode_keyspace_state(std::string_view record, const TxnTable& shard, KeyspaceState* out) {
  ValueRecord stored;
  if (!decode_value_record(view_of(record), &stored).ok()) return false;
  WireReader reader(stored.value);
  *out = read_keyspace_state(&reader);
  if (shard.floor_lead != 0) out->has_short_floor = false;
  // A restore gives every key a new revision, and brings no history.
  const bool is_restored = stored.revision != out->written;
  if (is_restored) out->status.history_bytes = 0;
  if (is_restored || out->written < shard.intact_since) {
    continue_after_loss(std::max(stored.revision, shard.intact_since), out);
  }
  return reader.done();
}

std::string encode_version(uint64_t shard_revision, const LeaseId& lease,
                           const KvVersionedItem& item) {
  const ValueRecord header{shard_revision, 0, {nullptr, 0}, lease};
  std::string bytes;
  bytes.reserve(kVersionHeadBytes + item.value.size);
  bytes.resize(header.encoded_bytes());
  encode_value_record(header, reinterpret_cast<uint8_t*>(bytes.data()));
  WireWriter writer(&bytes);
  for (const int64_t each : {item.create_revision, item.mod_revision, item.version, item.lease}) {
    writer.number(static_cast<uint64_t>(each));
  }
  writer.raw(item.value);
  return bytes;
}

bool decode_version(std::string_view bytes, Version* out) {
  *out = {};
  if (bytes.empty()) return true;
  if (!decode_value_record(view_of(bytes), &out->record).ok()) return false;
  WireReader reader(out->record.value);
  KvVersionedItem& item = out->item;
  for (int64_t* each : {&item.create_revision, &item.mod_revision, &item.version, &item.lease}) {
    *each = static_cast<int64_t>(reader.number<uint64_t>());
  }
  item.value = reader.rest();
  return reader.ok();
}

int64_t lease_alias_in(ByteView value) {
  WireReader reader(value);
  reader.raw(kItemHeaderBytes - sizeof(int64_t));
  return static_cast<int64_t>(reader.number<uint64_t>());
}

void write_change_header(const ChangeHeader& header, WireWriter<WireMemory>* writer) {
  writer->number(header.timestamp_ms);
  writer->number(header.bytes);
  writer->number(static_cast<uint8_t>(header.replaces));
}

ChangeHeader read_change_header(WireReader* reader) {
  return {reader->number<uint64_t>(), reader->number<uint32_t>(), reader->number<uint8_t>() != 0};
}

}  // namespace grey::kv
