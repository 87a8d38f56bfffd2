#include "shard/versioned/keyspace_history.h"

#include <algorithm>
#include <string>
#include <utility>

#include "grey/glue/mark.h"
#include "shard/versioned/applied_keyspaces.h"
#include "shard/versioned/keyspace_writer.h"

namespace grey::kv {
namespace {

// Part of the log's meaning: never change them.
constexpr uint64_t kTrimmedBytes = 8 << 20;
constexpr uint64_t kSparedChangeMs = 5000;
// Erasing a little more than necessary spares the next writes a scan.
constexpr uint64_t kHistorySlackBytes = 256 << 10;
constexpr uint64_t kHistorySlackDivisor = 8;

ChangeHeader header_of_change(const EngineRecord& change) {
  WireReader reader(view_of(change.value));
  return read_change_header(&reader);
}

// The headers of the first changes in the span. A command with limits also stops after the change
// with which they reach `bytes` of history.
Async<> scan_changes(KeyspaceRun* run, const ScanSpan& span, uint64_t bytes, ScannedRecords* out) {
  if (!run->command.limits) {
    co_await run->scan(span, out);
    co_return;
  }
  // The engine reads whole values anyway, and ends a page by the size of what it returns.
  ScanSpan rest = span;
  rest.value_bytes = kWholeValue;
  ScannedRecords page;
  uint64_t total = 0;
  out->end = span.end;
  while (rest.start < span.end) {
    co_await run->scan_page(rest, &page);
    for (EngineRecord& change : page.records) {
      total += header_of_change(change).bytes;
      out->records.push_back({std::move(change.key), change.value.substr(0, kChangeHeadBytes)});
      if (total < bytes && out->records.size() < span.limit) continue;
      out->end = out->records.back().key + '\0';
      co_return;
    }
    rest.start = page.end;
  }
}

}  // namespace

Async<> compact_by_age(KeyspaceRun* run, KeyspaceWriter* writer, uint64_t retention_ms,
                       bool* more) {
  KeyspaceState& state = run->state;
  const std::string_view root = run->command.root;
  const ScanSpan span{change_bound(root, state.status.compacted + 1),
                      change_bound(root, state.status.revision + 1), kTrimmedRecords,
                      kChangeHeadBytes};
  ScannedRecords changes;
  co_await scan_changes(run, span, kTrimmedBytes, &changes);
  writer->touch();
  for (const EngineRecord& change : changes.records) {
    state.oldest_ms = std::max<uint64_t>(header_of_change(change).timestamp_ms, 1);
    if (state.oldest_ms + retention_ms > writer->context().entry->timestamp_ms) co_return;
    GREY_MARK("keyspace: history is compacted by age");
    state.status.compacted = decode_change_key(root, change.key).revision;
  }
  *more = changes.end != span.end;
  if (!*more) state.oldest_ms = 0;
}

// The changes of the compaction revision stay, because a watch may start there.
Async<> erase_compacted(KeyspaceRun* run, KeyspaceWriter* writer, bool* more) {
  KeyspaceState& state = run->state;
  if (!state.has_garbage()) co_return;
  const std::string_view root = run->command.root;
  const ScanSpan span{change_bound(root, state.trimmed), change_bound(root, state.status.compacted),
                      kTrimmedRecords, kChangeHeadBytes};
  ScannedRecords changes;
  co_await scan_changes(run, span, kTrimmedBytes, &changes);
  writer->touch();
  const uint64_t now_ms = writer->context().entry->timestamp_ms;
  // After a leader's clock was ahead, the log's timestamps stall, and no change would grow old.
  const bool spares = run->command.limits &&
                      (run->command.first().verb == KvVersionedVerb::compact ||
                       now_ms < run->arguments<keyspace_op::Trim>().wall_ms + kSparedChangeMs);
  for (const EngineRecord& change : changes.records) {
    state.trimmed = decode_change_key(root, change.key).revision;
    const uint64_t then_ms = header_of_change(change).timestamp_ms;
    const uint64_t age_ms = std::max(now_ms, then_ms) - std::min(now_ms, then_ms);
    if (spares && age_ms < kSparedChangeMs) co_return;
    writer->forget(change);
  }
  if (changes.end == span.end) state.trimmed = state.status.compacted;
  *more = *more || state.has_garbage();
}

Async<> limit_history(KeyspaceRun* run, KeyspaceWriter* writer, uint64_t added_bytes, bool* more) {
  KeyspaceState& state = run->state;
  const uint64_t limit = run->command.limits ? run->command.limits->history_bytes : 0;
  if (limit == 0 || state.status.history_bytes <= limit || !state.has_older_changes()) co_return;
  const uint64_t excess = state.status.history_bytes - limit +
                          std::min(limit / kHistorySlackDivisor, kHistorySlackBytes);
  const std::string_view root = run->command.root;
  const ScanSpan span{change_bound(root, state.trimmed), change_bound(root, state.status.revision),
                      kMaxEntryKeys + kTrimmedRecords, kChangeHeadBytes};
  ScannedRecords changes;
  co_await scan_changes(run, span, std::min(excess, added_bytes + kTrimmedBytes), &changes);
  for (const EngineRecord& change : changes.records) writer->forget(change);
  writer->touch();
  const bool is_all = changes.end == span.end;
  *more = !is_all && state.status.history_bytes > limit;
  state.trimmed =
      is_all ? state.status.revision : decode_change_key(root, changes.records.back().key).revision;
  const int64_t oldest = is_all ? state.trimmed : state.trimmed + 1;
  if (oldest <= state.status.compacted) co_return;
  GREY_MARK("keyspace: history is compacted by size");
  state.status.compacted = oldest;
  const ApplyContext& context = writer->context();
  if (context.entry->proposal) context.keyspaces->note_early_compaction(root);
}

}  // namespace grey::kv
