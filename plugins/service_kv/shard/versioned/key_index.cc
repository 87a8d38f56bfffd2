#include "shard/versioned/key_index.h"

#include <algorithm>
#include <string>

#include "grey/glue/mark.h"
#include "shard/versioned/keyspace_writer.h"

namespace grey::kv {
namespace {

constexpr uint8_t kIndexProgressVersion = 1;

// Part of the log's meaning: never change them.
constexpr uint64_t kIndexedBytes = 8 << 20;
constexpr uint64_t kMaxIndexedKeys = 1000;

// `next` is the first key that may be wrong, or empty.
void save_index_progress(const KeyspaceRun& run, std::string_view next, KeyspaceWriter* writer) {
  std::string bytes;
  WireWriter out(&bytes);
  out.number(kIndexProgressVersion);
  out.number(run.state.id);
  out.number(run.intact_since());
  out.raw(view_of(next));
  writer->put(index_key(run.command.root), bytes);
}

Async<> load_index_progress(KeyspaceRun* run, std::string_view root, uint64_t keyspace_id,
                            std::string* next) {
  const std::string key = index_key(root);
  std::string bytes;
  co_await run->get(key, kWholeValue, &bytes);
  WireReader reader(view_of(bytes));
  const bool is_valid = reader.number<uint8_t>() == kIndexProgressVersion &&
                        reader.number<uint64_t>() == keyspace_id &&
                        reader.number<uint64_t>() == run->intact_since() && reader.ok();
  *next = is_valid ? string_of(reader.rest()) : std::string(root) + kKeyMark;
}

// The engine reads whole values even for their heads.
uint32_t keys_per_index_step(const KvKeyspaceStatus& status) {
  const uint64_t average_bytes = 1 + status.bytes / std::max<uint64_t>(status.keys, 1);
  return static_cast<uint32_t>(
      std::clamp<uint64_t>(kIndexedBytes / average_bytes, 1, kMaxIndexedKeys));
}

}  // namespace

Async<> check_key_index(KeyspaceRun* run, std::string_view root, uint64_t keyspace_id,
                        bool* is_complete) {
  std::string next;
  co_await load_index_progress(run, root, keyspace_id, &next);
  *is_complete = next.empty();
}

Async<> can_count_by_index(KeyspaceRun* run, bool* out) {
  co_await check_key_index(run, run->command.root, run->state.id, out);
  const std::string key = long_keys_index_key(run->command.root);
  std::string has_long_keys;
  co_await run->get(key, kWholeValue, &has_long_keys);
  *out = *out && has_long_keys.empty();
}

void begin_key_index(const KeyspaceRun& run, KeyspaceWriter* writer) {
  save_index_progress(run, "", writer);
}

Async<> extend_key_index(KeyspaceRun* run, KeyspaceWriter* writer, bool* more) {
  std::string next;
  co_await load_index_progress(run, run->command.root, run->state.id, &next);
  if (next.empty()) co_return;
  const std::string end = std::string(run->command.root) + kKeyspaceEndMark;
  const uint32_t limit = keys_per_index_step(run->state.status);
  const ScanSpan key_span{data_record_key(next), data_record_key(end), limit, kVersionHeadBytes};
  ScannedRecords keys;
  co_await run->scan(key_span, &keys);
  const ScanSpan index_span{index_key(next), index_key(user_key_in_data(keys.end)), limit + 1, 0};
  ScannedRecords indexed;
  co_await run->scan(index_span, &indexed);
  if (run->is_stopped()) co_return;
  GREY_MARK("keyspace: the key index is built");
  next = user_key_in_index(indexed.end);
  keys.end_at(data_record_key(next));
  for (const EngineRecord& each : indexed.records) writer->erase(each.key);
  for (const EngineRecord& each : keys.records) {
    Version version;
    if (!decode_version(each.value, &version)) version = {};
    writer->index(user_key_in_data(each.key), version.item.create_revision);
  }
  *more = next != end;
  save_index_progress(*run, *more ? next : "", writer);
}

int64_t indexed_create_revision(const EngineRecord& record) {
  return static_cast<int64_t>(WireReader(view_of(record.value)).number<uint64_t>());
}

}  // namespace grey::kv
