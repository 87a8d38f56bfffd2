#include "shard/versioned/keyspace_reads.h"

#include <string>

#include "grey/glue/prefix.h"
#include "shard/versioned/change_read.h"
#include "shard/versioned/key_index.h"
#include "shard/versioned/keyspace_leases.h"
#include "shard/versioned/keyspace_txn.h"
#include "shard/versioned/unchanged_ranges.h"

namespace grey::kv {
namespace {

// Takes the first record under each root, which is its state, and skips the others.
Async<> list_keyspaces(KeyspaceRun* run) {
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
        !decode_keyspace_state(record.value, run->shard(), &state) ||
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

Async<> run_keyspace_read(KeyspaceRun* run, CountCache* counts) {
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
  if (verb == kSkipUnchanged) co_await skip_unchanged(run, &result);
  if (verb == kReadChanges) co_await read_changes(run, &result);
  run->reply.add(result);
}

}  // namespace grey::kv
