#include "shard/versioned/keyspace_writer.h"

#include <algorithm>
#include <string>

#include "shard/versioned/applied_keyspaces.h"
#include "shard/versioned/keyspace_keys.h"

namespace grey::kv {
namespace {

// A repair that accepts data loss can leave the totals too low.
void subtract(uint64_t* total, uint64_t part) {
  *total -= std::min(*total, part);
}

}  // namespace

void KeyspaceWriter::change(std::string_view key, std::string_view previous, std::string_view next,
                            bool is_superseded) {
  KvKeyspaceStatus& status = state_->status;
  if (changes_ == 0) ++status.revision;
  if (state_->oldest_ms == 0)
    state_->oldest_ms = std::max<uint64_t>(context_.entry->timestamp_ms, 1);
  ApplyBatch* batch = context_.batch;
  const ByteView log_key =
      batch->copy(view_of(change_key(root_, status.revision, changes_++, key)));
  const uint64_t record_bytes = kChangeHeaderBytes + next.size();
  uint64_t bytes = log_key.size + record_bytes;
  // A key that one revision creates and deletes gets an empty old version, as its only trace.
  const bool replaces = !previous.empty() || (tracks_deletions_ && next.empty());
  if (replaces && !is_superseded) {
    const ByteView old_key = batch->copy(view_of(old_version_key(key, status.revision)));
    batch->put(old_key, batch->copy(view_of(previous)));
    bytes += old_key.size + previous.size();
  }
  uint8_t* record = batch->allocate(record_bytes);
  WireMemory memory(record);
  WireWriter writer(&memory);
  write_change_header({context_.entry->timestamp_ms, static_cast<uint32_t>(bytes), replaces},
                      &writer);
  writer.raw(view_of(next));
  batch->put(log_key, {record, record_bytes});
  status.history_bytes += bytes;
  if (!is_superseded) store(key, previous, next);
}

void KeyspaceWriter::store(std::string_view key, std::string_view previous, std::string_view next) {
  is_touched_ = true;
  KvKeyspaceStatus& status = state_->status;
  const uint64_t key_bytes = key.size() - root_.size() - 1;
  Version version;
  if (!previous.empty() && decode_version(previous, &version)) {
    context_.keys->detach(view_of(key), version.record.lease);
    subtract(&status.keys, 1);
    subtract(&status.bytes, key_bytes + version.item.value.size);
  }
  const int64_t created = version.item.create_revision;
  if (next.empty() || !decode_version(next, &version)) {
    if (key.size() <= kMaxIndexedKeyBytes) erase(index_key(key));
    return context_.keys->write_unwatched(view_of(key), 0, std::nullopt);
  }
  if (previous.empty() || version.item.create_revision != created) {
    indexes_ ? index(key, version.item.create_revision) : erase(index_key(root_));
  }
  context_.keys->write_unwatched(view_of(key), 0, version.record);
  ++status.keys;
  status.bytes += key_bytes + version.item.value.size;
}

void KeyspaceWriter::forget(const EngineRecord& change) {
  is_touched_ = true;
  WireReader reader(view_of(change.value));
  const ChangeHeader header = read_change_header(&reader);
  const ChangeKey decoded = decode_change_key(root_, change.key);
  if (header.replaces) erase(old_version_key(decoded.key, decoded.revision));
  erase(change.key);
  if (reader.remaining() == 0) {
    const std::string_view head =
        decoded.key.substr(root_.size() + 1, ErasedDeletions::kKeyHeadBytes);
    erased_deletions_.push_back({std::string(head), decoded.revision});
  }
  subtract(&state_->status.history_bytes, header.bytes);
}

void KeyspaceWriter::index(std::string_view key, int64_t create_revision) {
  if (key.size() > kMaxIndexedKeyBytes) return put(long_keys_index_key(root_), "1");
  std::string bytes;
  WireWriter(&bytes).number(static_cast<uint64_t>(create_revision));
  put(index_key(key), bytes);
}

void KeyspaceWriter::put(std::string_view engine_key, std::string_view value) {
  ApplyBatch* batch = context_.batch;
  batch->put(batch->copy(view_of(engine_key)), batch->copy(view_of(value)));
}

void KeyspaceWriter::erase(std::string_view engine_key) {
  context_.batch->erase(context_.batch->copy(view_of(engine_key)));
}

void KeyspaceWriter::save() {
  if (!is_touched_) return;
  context_.keyspaces->note_change();
  // A deleted keyspace keeps its offset, so that the next one of its name continues above it.
  if (state_->phase == KeyspacePhase::missing && state_->offset == 0)
    return context_.keys->write_unwatched(view_of(root_), 0, std::nullopt);
  state_->written = context_.revision();
  if (std::exchange(state_->leader_term, context_.entry->term) != context_.entry->term)
    ++state_->status.term;
  if (state_->term_jumps) state_->status.term = std::max(state_->status.term, state_->id);
  std::string bytes;
  bytes.reserve(sizeof(KeyspaceState));
  WireWriter writer(&bytes);
  write_keyspace_state(*state_, &writer);
  context_.keys->write_unwatched(view_of(root_), 0,
                                 ValueRecord{state_->written, 0, view_of(bytes)});
}

}  // namespace grey::kv
