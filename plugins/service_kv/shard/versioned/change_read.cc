#include "shard/versioned/change_read.h"

#include <algorithm>
#include <string>

#include "grey/glue/mark.h"

namespace grey::kv {
namespace {

// A reply ends with the revision in which it reaches one of these.
constexpr uint64_t kEventPageBytes = 1 << 20;
constexpr uint32_t kEventPageChanges = 4096;
constexpr uint64_t kEventPageScannedBytes = 16 << 20;
// From this size on, it ends instead of scanning another of the engine's pages.
constexpr uint64_t kSmallEventPageBytes = 256 << 10;

bool selects_key(const keyspace_op::ReadChanges& range, std::string_view key) {
  if (range.end.size == 0) return key == text_of(range.key);
  return key >= text_of(range.key) && key < text_of(range.end);
}

Async<> report_change(KeyspaceRun* run, const ChangeKey& change, const std::string& record) {
  WireReader reader(view_of(record));
  const ChangeHeader header = read_change_header(&reader);
  KvVersionedItem item = run->version_of(text_of(reader.rest())).item;
  item.key = run->client_key(change.key);
  item.mod_revision = change.revision;
  run->reply.add(item);
  std::string bytes;
  const bool with_previous = run->arguments<keyspace_op::ReadChanges>().with_previous;
  if (header.replaces && item.version != 1 && with_previous) {
    const std::string key = old_version_key(change.key, change.revision);
    co_await run->get(key, kWholeValue, &bytes);
  }
  run->reply.add(run->version_of(bytes).item);
}

// Sets `first_key` to the engine key of the first change if the reply has every change of
// consecutive revisions, and clears it otherwise. An import leaves a gap.
Async<> report_changes(KeyspaceRun* run, KvVersionedResult* result, std::string* first_key) {
  const auto read = run->arguments<keyspace_op::ReadChanges>();
  const std::string_view root = run->command.root;
  ScanSpan span{change_bound(root, read.after + 1), change_bound(root, result->revision + 1),
                kEventPageChanges};
  ScannedRecords page;
  uint64_t changes = 0;
  uint64_t scanned_bytes = 0;
  int64_t revision = read.after;
  while (span.start < span.end && result->more == 0) {
    co_await run->scan_page(span, &page);
    if (changes == 0 && !page.records.empty() && page.records.front().key.starts_with(span.start)) {
      *first_key = page.records.front().key;
    }
    span.start = page.end;
    const int64_t unfinished = span.start < span.end && !page.records.empty()
                                   ? decode_change_key(root, page.records.back().key).revision
                                   : INT64_MAX;
    for (const EngineRecord& record : page.records) {
      const ChangeKey change = decode_change_key(root, record.key);
      const uint64_t limit = change.revision == unfinished ? kSmallEventPageBytes : kEventPageBytes;
      const bool is_full = changes++ >= kEventPageChanges || run->reply.bytes() >= limit ||
                           scanned_bytes >= kEventPageScannedBytes;
      scanned_bytes += record.value.size();
      if (is_full && change.revision != revision) {
        result->revision = revision;
        result->more = 1;
        break;
      }
      if (change.revision > revision + 1) first_key->clear();
      revision = change.revision;
      if (selects_key(read, change.key)) co_await report_change(run, change, record.value);
    }
  }
  if (revision != result->revision) first_key->clear();
}

// Whether the revision is later than the shard's last loss of history.
bool is_intact(const KeyspaceRun& run, int64_t revision) {
  return static_cast<uint64_t>(revision) > run.state.resumed_revision(run.intact_since());
}

}  // namespace

Async<> read_changes(KeyspaceRun* run, KvVersionedResult* result) {
  const auto read = run->arguments<keyspace_op::ReadChanges>();
  const int64_t first = read.after + 1;
  const bool reads_compacted =
      read.reads_compacted && first >= run->state.trimmed && is_intact(*run, first);
  if (read.keyspace_id != run->state.id) run->refuse(kNoKeyspace);
  if (!reads_compacted) run->require_history(first);
  result->revision = std::max(read.after, run->state.status.revision);
  if (first > run->state.status.revision || run->is_stopped()) co_return;
  std::string first_key;
  co_await report_changes(run, result, &first_key);

  // Entries have been applied meanwhile.
  KeyspaceState now;
  co_await run->load_state(&now);
  if (now.id != run->state.id || now.phase != KeyspacePhase::active) run->refuse(kKeyspaceInactive);
  if (run->is_stopped() || first >= now.status.compacted) co_return;
  // Changes are erased in order, so while the first one exists, all later ones do.
  std::string header;
  if (reads_compacted && !first_key.empty()) co_await run->get(first_key, 1, &header);
  if (!header.empty()) {
    GREY_MARK("keyspace: compacted changes reach a watch");
    co_return;
  }
  run->state = now;
  run->refuse(kRevisionCompacted);
}

}  // namespace grey::kv
