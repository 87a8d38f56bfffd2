#include "shard/versioned/keyspace_upkeep.h"

#include <algorithm>
#include <optional>
#include <span>
#include <string>

#include "grey/glue/prefix.h"
#include "layout/revision_floor.h"
#include "shard/lease_edits.h"
#include "shard/versioned/keyspace_history.h"
#include "shard/versioned/keyspace_leases.h"
#include "shard/versioned/keyspace_writer.h"

namespace grey::kv {
namespace {

// No client can renew a lease during an import. Part of the log's meaning: never change it.
constexpr uint64_t kImportedLeaseGraceMs = 3'600'000;

// The keyspace's revision is at most this plus its offset. It never falls.
uint64_t revision_base(const KeyspaceRun& run, const ApplyContext& context) {
  if (!run.state.has_short_floor || context.revision() < kLowestFloor) return context.revision();
  return short_floor(context.entry->timestamp_ms);
}

void raise_offset_to(uint64_t revision, KeyspaceRun* run, const ApplyContext& context) {
  const uint64_t base = revision_base(*run, context);
  run->state.offset = std::max(run->state.offset, revision - std::min(revision, base));
}

void create_keyspace(KeyspaceRun* run, KeyspaceWriter* writer) {
  KeyspaceState& state = run->state;
  state = {.phase = KeyspacePhase::active,
           .id = revision_base(*run, writer->context()) + state.offset,
           .offset = state.offset,
           .has_short_floor = state.has_short_floor};
  // Above the revisions of an earlier keyspace of this name, even one that a restore has lost.
  state.trimmed = state.status.revision = static_cast<int64_t>(state.id);
  writer->touch();
}

// Compacts everything, including the new revision.
void continue_above(KeyspaceRun* run, KeyspaceWriter* writer, int64_t source_revision) {
  KvKeyspaceStatus& status = run->state.status;
  status.revision = std::max(source_revision, status.revision) + 1;
  status.compacted = status.revision;
  raise_offset_to(static_cast<uint64_t>(status.revision), run, writer->context());
  writer->touch();
}

// The first aliases and keys from the user's key `first` on.
ScanSpan span_to_erase(std::string_view root, std::string_view first) {
  const std::string state = data_record_key(root);
  return {first.empty() ? state + '\0' : data_record_key(first), behind_prefix(state),
          kTrimmedRecords, kVersionHeadBytes};
}

// Also the lease of an alias. It leaves the totals as they are.
Async<> erase_record(KeyspaceRun* run, const ApplyContext& context, const EngineRecord& stored) {
  const std::string_view key = std::string_view(stored.key).substr(1);
  ValueRecord record;
  if (!decode_value_record(view_of(stored.value), &record).ok()) record = {};
  context.keys->detach(view_of(key), record.lease);
  context.keys->write_unwatched(view_of(key), record.expires_ms, std::nullopt);
  if (record.lease == kNoLease || !has_mark(key, run->command.root, kAliasMark)) co_return;
  LeaseEdits leases(context.batch, context.keys);
  leases.add(record.lease);
  const auto load = [&leases] { return leases.load(); };
  co_await run->repeat(load);
  leases.at(record.lease).reset();
  leases.save();
}

// Not a range erase, which the later lookups of the batch would miss.
Async<> erase_prefix(KeyspaceRun* run, KeyspaceWriter* writer, const std::string& prefix,
                     bool* found) {
  const ScanSpan span{prefix, behind_prefix(prefix), kTrimmedRecords, 0};
  ScannedRecords page;
  co_await run->scan(span, &page);
  *found = *found || !page.records.empty();
  for (const EngineRecord& each : page.records) writer->erase(each.key);
}

Async<> continue_deletion(KeyspaceRun* run, KeyspaceWriter* writer) {
  const std::string versions = old_version_bound(run->command.root);
  std::string changes = change_bound(run->command.root, 0);
  changes.resize(2 + run->command.root.size());
  const ScanSpan span = span_to_erase(run->command.root, "");
  ScannedRecords keys;
  co_await run->scan(span, &keys);
  for (const EngineRecord& each : keys.records) co_await erase_record(run, writer->context(), each);
  bool found = !keys.records.empty();
  co_await erase_prefix(run, writer, versions, &found);
  co_await erase_prefix(run, writer, changes, &found);
  const std::string index = index_key(run->command.root);
  co_await erase_prefix(run, writer, index, &found);
  run->state.phase = found ? KeyspacePhase::deleting : KeyspacePhase::missing;
  // Unlike the shard's revision, the short floor may not have risen with each write.
  if (run->state.has_short_floor) {
    raise_offset_to(static_cast<uint64_t>(run->state.status.revision) + 1, run, writer->context());
  }
  writer->touch();
}

// The janitor erases the history, as after any compaction. Each step continues where the last one
// has ended, because an engine would otherwise pass all erased keys again.
Async<> clear_keyspace(KeyspaceRun* run, KeyspaceWriter* writer, KvVersionedResult* result) {
  KeyspaceState& state = run->state;
  const std::string_view root = run->command.root;
  const std::string_view first = text_of(run->arguments<keyspace_op::Clear>().cursor);
  const ScanSpan span = span_to_erase(root, run->client_key(first).size == 0 ? "" : first);
  if (state.phase == KeyspacePhase::missing) create_keyspace(run, writer);
  ScannedRecords erased;
  co_await run->scan(span, &erased);
  KvVersionedItem next{};
  next.key = run->client_key(first);
  for (const EngineRecord& each : erased.records) {
    const std::string_view key = std::string_view(each.key).substr(1);
    if (has_mark(key, root, kKeyMark)) {
      writer->store(key, each.value, "");
      next.key = run->client_key(key);
    } else {
      co_await erase_record(run, writer->context(), each);
    }
  }
  run->reply.add(next);
  result->more = erased.records.size() == kTrimmedRecords ? 1 : 0;
  // It has not read the sizes of the values.
  if (result->more == 0) state.status.keys = state.status.bytes = 0;
  state.phase = KeyspacePhase::importing;
  continue_above(run, writer, 0);
}

// Repeating it changes nothing. It counts the keys and starts whose lease has ended, and skips
// them.
Async<> import_items(KeyspaceRun* run, KeyspaceWriter* writer, KvVersionedResult* result) {
  const ApplyContext& context = writer->context();
  std::string previous;
  for (size_t i = 1; i < run->command.operations.size(); ++i) {
    const KvVersionedOperation& each = run->command.operations[i];
    LeaseId lease{};
    if (each.verb == keyspace_op::Grant::kVerb) {
      const auto grant = keyspace_op::as<keyspace_op::Grant>(each);
      if (grant.starts_ttl) {
        co_await find_live_lease(run, context, grant.lease, &lease);
        if (lease == kNoLease) ++result->count;
        if (lease != kNoLease) co_await restart_lease(run, context, lease);
        continue;
      }
      KvCode code = KvCode::ok;
      co_await grant_lease(run, context, grant, kImportedLeaseGraceMs, &code);
      if (code == KvCode::busy) result->more = 1;
      continue;
    }
    const KvVersionedItem item = keyspace_op::as<keyspace_op::ImportedKey>(each).item;
    if (item.lease != 0) co_await find_live_lease(run, context, item.lease, &lease);
    if (item.lease != 0 && lease == kNoLease) {
      ++result->count;
      continue;
    }
    const std::string key = data_record_key(text_of(item.key));
    co_await run->get(key, kVersionHeadBytes, &previous);
    if (!previous.empty()) continue;
    writer->store(text_of(item.key), "", encode_version(context.revision(), lease, item));
  }
}

// Nothing if the command is not fenced.
std::optional<int64_t> fence_of(const KeyspaceRun& run) {
  const KvVersionedVerb verb = run.command.first().verb;
  if (verb == kClearKeyspace) return run.arguments<keyspace_op::Clear>().fence;
  int64_t fence = 0;
  if (verb == kImportItems) fence = run.arguments<keyspace_op::ImportItems>().fence;
  if (verb == kEndImport) fence = run.arguments<keyspace_op::EndImport>().fence;
  return run.command.limits && fence != 0 ? std::optional(fence) : std::nullopt;
}

bool is_fenced_out(const KeyspaceRun& run) {
  const KeyspaceState& state = run.state;
  const std::optional<int64_t> fence = fence_of(run);
  if (!fence) return false;
  if (state.phase == KeyspacePhase::missing) return *fence != import_fence(0);
  // Writes at the history's limit raise the compaction revision all the time, so a clear may name
  // a later one. An import or lost history raises it above every revision that was reported.
  const int64_t current = import_fence(state.status.compacted);
  if (run.command.first().verb != kClearKeyspace) return *fence != current;
  return *fence < current || *fence > import_fence(state.status.revision);
}

KvCode upkeep_refusal(const KvVersionedOperation& operation, const KeyspaceState& state) {
  const KvVersionedVerb verb = operation.verb;
  const bool is_active = state.phase == KeyspacePhase::active;
  if (verb == kClearKeyspace) {
    return state.phase == KeyspacePhase::deleting ? KvCode::condition_failed : KvCode::ok;
  }
  if (state.phase == KeyspacePhase::missing) {
    return verb == kCreateKeyspace || verb == kBeginImport ? KvCode::ok : kNoKeyspace;
  }
  if (verb == kDeleteKeyspace || verb == kTrimKeyspace) return KvCode::ok;
  if (verb == kImportItems || verb == kEndImport) {
    return state.phase == KeyspacePhase::importing ? KvCode::ok : KvCode::condition_failed;
  }
  if (!is_active) return kKeyspaceInactive;
  if (verb == kBeginImport) return state.status.keys == 0 ? KvCode::ok : KvCode::condition_failed;
  if (verb == kCreateKeyspace) return KvCode::ok;
  if (operation.number <= state.status.compacted) return kRevisionCompacted;
  return operation.number > state.status.revision ? kFutureRevision : KvCode::ok;
}

}  // namespace

Async<> run_upkeep_verb(KeyspaceRun* run, KeyspaceWriter* writer, KvVersionedResult* result) {
  const KvVersionedOperation& operation = run->command.first();
  const KvVersionedVerb verb = operation.verb;
  KeyspaceState& state = run->state;
  run->refuse(upkeep_refusal(operation, state));
  if (is_fenced_out(*run)) run->refuse(KvCode::condition_failed);
  if (run->is_stopped()) co_return;
  if (verb == kCreateKeyspace || verb == kBeginImport) {
    result->more = state.phase == KeyspacePhase::missing ? 1 : 0;
    if (result->more != 0) create_keyspace(run, writer);
    if (verb == kCreateKeyspace) co_return;
    state.phase = KeyspacePhase::importing;
    run->command.limits ? continue_above(run, writer, 0) : writer->touch();
  } else if (verb == kClearKeyspace) {
    co_await clear_keyspace(run, writer, result);
  } else if (verb == kImportItems) {
    co_await import_items(run, writer, result);
  } else if (verb == kEndImport) {
    state.phase = KeyspacePhase::active;
    continue_above(run, writer, run->arguments<keyspace_op::EndImport>().source_revision);
  } else if (verb == kDeleteKeyspace || state.phase == KeyspacePhase::deleting) {
    co_await continue_deletion(run, writer);
    result->more = state.phase == KeyspacePhase::deleting ? 1 : 0;
  } else {
    bool more = false;
    if (verb == KvVersionedVerb::compact) {
      state.status.compacted = operation.number;
      writer->touch();
    } else {
      const int64_t retention_ms = run->arguments<keyspace_op::Trim>().retention_ms;
      if (retention_ms > 0) {
        co_await compact_by_age(run, writer, static_cast<uint64_t>(retention_ms), &more);
      }
    }
    co_await erase_compacted(run, writer, &more);
    bool is_too_large = false;
    co_await limit_history(run, writer, 0, &is_too_large);
    result->more = more || is_too_large ? 1 : 0;
  }
}

}  // namespace grey::kv
