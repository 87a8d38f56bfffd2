#include "shard/versioned/erase_step.h"

#include <utility>
#include <vector>

#include "shard/versioned/keyspace_writer.h"

namespace grey::kv {
namespace {

// Where a page ends differs between replicas, so it stops by its own count.
Async<> read_erase_step(KeyspaceRun* run, std::vector<EngineRecord>* records, bool* is_full) {
  const auto step = run->arguments<keyspace_op::EraseStep>();
  ScanSpan span{data_record_key(text_of(step.key)), data_record_key(text_of(step.end)),
                kEraseStepKeys};
  ScannedRecords page;
  uint64_t bytes = 0;
  while (span.start < span.end) {
    co_await run->scan_page(span, &page);
    for (EngineRecord& record : page.records) {
      bytes += record.key.size() + record.value.size();
      records->push_back(std::move(record));
      *is_full = bytes >= kEraseStepBytes || records->size() == kEraseStepKeys;
      if (*is_full) co_return;
    }
    span.start = page.end;
  }
}

}  // namespace

Async<> run_erase_step(KeyspaceRun* run, KeyspaceWriter* writer, KvVersionedResult* result) {
  const auto step = run->arguments<keyspace_op::EraseStep>();
  if (step.keyspace_id != run->state.id) run->refuse(kNoKeyspace);
  // A restore brings back keys with old revisions, and compacts everything before.
  if (run->state.status.compacted > step.previous_step) run->refuse(kRevisionCompacted);
  std::vector<EngineRecord> records;
  bool is_full = false;
  co_await read_erase_step(run, &records, &is_full);
  if (is_full) {
    result->more = 1;
    KvVersionedItem last{};
    last.key = run->client_key(user_key_in_data(records.back().key));
    run->reply.add(last);
  }
  std::erase_if(records, [&](const EngineRecord& record) {
    return run->version_of(record.value).item.mod_revision > step.started_at;
  });
  if (run->is_stopped()) co_return;
  for (const EngineRecord& record : records) {
    writer->change(user_key_in_data(record.key), record.value, "");
  }
  result->count = records.size();
}

}  // namespace grey::kv
