#include "shard/versioned/keyspace_reads.h"

#include <algorithm>
#include <string>

#include "grey/glue/prefix.h"
#include "shard/versioned/key_index.h"
#include "shard/versioned/keyspace_leases.h"
#include "shard/versioned/keyspace_txn.h"

namespace grey::kv {
namespace {

// A reply ends with the revision in which it reaches one of these.
constexpr uint64_t kEventPageBytes = 256 << 10;
constexpr uint32_t kEventPageChanges = 4096;

bool selects_key(const KvVersionedOperation& range, std::string_view key) {
  if (range.end.size == 0) return key == text_of(range.key);
  return key >= text_of(range.key) && key < text_of(range.end);
}

Async report_change(KeyspaceRun* run, const ChangeKey& change, const std::string& record) {
  WireReader reader(view_of(record));
  const ChangeHeader header = read_change_header(&reader);
  KvVersionedItem item = run->version_of(text_of(reader.rest())).item;
  item.key = run->client_key(change.key);
  item.mod_revision = change.revision;
  run->reply.add(item);
  std::string bytes;
  if (header.replaces && (run->command.first().flags & kKvWithItems) != 0 && item.version != 1 &&
      change.revision >= run->state.status.compacted) {
    const std::string key = old_version_key(change.key, change.revision);
    co_await run->get(key, kWholeValue, &bytes);
  }
  run->reply.add(run->version_of(bytes).item);
}

Async read_changes(KeyspaceRun* run, KvVersionedResult* result) {
  const KvVersionedOperation& operation = run->command.first();
  const std::string_view root = run->command.root;
  const KvKeyspaceStatus status = run->state.status;
  const int64_t first = operation.number + 1;
  if (static_cast<uint64_t>(operation.lease) != run->state.id) run->refuse(kNoKeyspace);
  run->require_history(first);
  result->revision = std::max(operation.number, status.revision);
  if (first > status.revision) co_return;
  ScanSpan span{change_bound(root, first), change_bound(root, status.revision + 1),
                kEventPageChanges};
  ScannedRecords page;
  uint64_t changes = 0;
  int64_t revision = 0;
  while (span.start < span.end && result->more == 0) {
    co_await run->scan_page(span, &page);
    span.start = page.end;
    for (const EngineRecord& record : page.records) {
      const ChangeKey change = decode_change_key(root, record.key);
      const bool is_full = changes++ >= kEventPageChanges || run->reply.bytes() >= kEventPageBytes;
      if (is_full && change.revision != revision) {
        result->revision = revision;
        result->more = 1;
        break;
      }
      revision = change.revision;
      if (selects_key(operation, change.key)) co_await report_change(run, change, record.value);
    }
  }
  int64_t latest = 0;
  co_await run->check_latest(first, &latest);
}

// Takes the first record under each root, which is its state, and skips the others.
Async list_keyspaces(KeyspaceRun* run) {
  ScanSpan span{data_record_key(kKeyspacesBegin), data_record_key(kKeyspacesEnd), 1,
                kMaxValueHeaderBytes + 2 * sizeof(KeyspaceState)};
  ScannedRecords page;
  while (span.start < span.end) {
    co_await run->scan(span, &page);
    if (page.records.empty()) break;
    const EngineRecord& record = page.records.front();
    const std::string_view root = keyspace_root_of(std::string_view(record.key).substr(1));
    span.start = root.empty() ? page.end : behind_prefix(data_record_key(root));
    KeyspaceState state;
    if (record.key.size() != 1 + root.size() ||
        !decode_keyspace_state(record.value, run->intact_since(), &state) ||
        state.phase == KeyspacePhase::missing) {
      continue;
    }
    std::string encoded;
    WireWriter writer(&encoded);
    write_keyspace_state(state, &writer);
    run->hold(root.size() + encoded.size() + kReplyItemBytes);
    bool is_indexed = false;
    co_await check_key_index(run, root, state.id, &is_indexed);
    run->reply.add(KvVersionedItem{view_of(keyspace_name(root)), view_of(encoded), 0, 0,
                                   is_indexed ? 1 : 0, 0});
  }
}

}  // namespace

void require_active(KeyspaceRun* run) {
  if (run->state.phase == KeyspacePhase::missing) run->refuse(kNoKeyspace);
  if (run->state.phase != KeyspacePhase::active) run->refuse(kKeyspaceInactive);
}

Async run_keyspace_read(KeyspaceRun* run, CountCache* counts) {
  const KvVersionedVerb verb = run->command.first().verb;
  KvVersionedResult result{};
  if (verb == kListKeyspaces) {
    co_await list_keyspaces(run);
    co_await count_shard_leases(run, &result.count);
    run->reply.add(result);
    co_return;
  }
  co_await run->load_state(&run->state);
  require_active(run);
  if (run->is_stopped()) co_return;
  if (verb <= KvVersionedVerb::txn) {
    co_await run_keyspace_txn(run, nullptr, counts);
    co_return;
  }
  result.revision = run->state.status.revision;
  if (verb == KvVersionedVerb::list_leases) co_await list_leases(run);
  if (verb == kListLeaseKeys) co_await list_lease_keys(run);
  if (verb == kReadChanges) co_await read_changes(run, &result);
  run->reply.add(result);
}

}  // namespace grey::kv
