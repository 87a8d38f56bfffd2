#include "shard/versioned/applied_keyspaces.h"

#include "shard/versioned/erase_step.h"
#include "shard/versioned/key_index.h"
#include "shard/versioned/keyspace_history.h"
#include "shard/versioned/keyspace_leases.h"
#include "shard/versioned/keyspace_reads.h"
#include "shard/versioned/keyspace_txn.h"
#include "shard/versioned/keyspace_upkeep.h"
#include "shard/versioned/keyspace_writer.h"
#include "shard/versioned/unchanged_ranges.h"

namespace grey::kv {
namespace {

// The verbs that have a single result.
Async<> run_single_verb(KeyspaceRun* run, KeyspaceWriter* writer) {
  const KvVersionedVerb verb = run->command.first().verb;
  KvVersionedResult result{};
  if (verb < KvVersionedVerb::compact) {
    co_await run_lease_verb(run, writer, &result);
  } else if (verb == kEraseStep) {
    co_await run_erase_step(run, writer, &result);
  } else if (verb == kExtendKeyIndex) {
    bool more = false;
    co_await extend_key_index(run, writer, &more);
    result.more = more ? 1 : 0;
  } else {
    co_await run_upkeep_verb(run, writer, &result);
  }
  result.revision = run->state.status.revision;
  run->reply.add(result);
}

// Whether the verb compacts only by age or size, if at all.
bool compacts_automatically(KvVersionedVerb verb) {
  return verb < KvVersionedVerb::compact || verb == kTrimKeyspace || verb == kEraseStep;
}

// Before the command, which may raise the offset. A deleted keyspace keeps its revision, so one
// with long revisions passes them on to its successor.
void adopt_short_floor(KeyspaceRun* run, KeyspaceWriter* writer) {
  KeyspaceState& state = run->state;
  if (state.has_short_floor || !run->command.has_short_revisions() ||
      !state.is_below_short_floor(writer->context().entry->timestamp_ms)) {
    return;
  }
  state.has_short_floor = true;
  writer->touch();
}

Async<> run_keyspace_write(KeyspaceRun* run, KeyspaceWriter* writer) {
  const KvVersionedVerb verb = run->command.first().verb;
  co_await run->load_state(&run->state);
  if (verb < KvVersionedVerb::compact || verb == kEraseStep || verb == kExtendKeyIndex) {
    require_active(run);
  }
  if (run->is_stopped()) co_return;
  adopt_short_floor(run, writer);
  const bool was_missing = run->state.phase == KeyspacePhase::missing;
  const uint64_t history_bytes = run->state.status.history_bytes;
  const int64_t compacted = run->state.status.compacted;
  if (verb <= KvVersionedVerb::txn) {
    co_await run_keyspace_txn(run, writer, nullptr);
  } else if (verb == KvVersionedVerb::keep_alive && run->command.operations.size() > 1) {
    co_await renew_leases(run, writer->context());
  } else {
    co_await run_single_verb(run, writer);
  }
  if (run->is_stopped()) co_return;
  if (was_missing && run->command.limits) begin_key_index(*run, writer);
  if (run->state.status.history_bytes > history_bytes) {
    bool more = false;
    co_await limit_history(run, writer, run->state.status.history_bytes - history_bytes, &more);
  }
  const bool has_compacted =
      run->state.status.compacted != compacted || !writer->erased_deletions().empty();
  if (has_compacted && compacts_automatically(verb) && run->state.phase == KeyspacePhase::active) {
    co_await record_erased_deletions(run, writer, compacted);
  }
  if (run->command.limits) run->state.term_jumps = true;
  writer->save();
}

}  // namespace

struct AppliedKeyspaces::Entry {
  Entry(const ApplyContext& given, KeyspaceCommand command)
      : context(given),
        run({context.batch, &context.txns->table(), false, context.entry->proposal != nullptr},
            std::move(command)),
        writer(context, run.command.root, &run.state, run.command.limits) {}

  const ApplyContext context;
  KeyspaceRun run;
  KeyspaceWriter writer;
};

AppliedKeyspaces::AppliedKeyspaces() = default;
AppliedKeyspaces::~AppliedKeyspaces() = default;

Status AppliedKeyspaces::apply(const ApplyContext& context) {
  KeyspaceCommand command;
  if (!decode_keyspace_command(context.command(), &command) ||
      !keyspace_command_head(context.command()).writes) {
    return make_status(StatusCode::incompatible,
                       "a keyspace command is malformed or from a newer version");
  }
  if (is_stamped_keyspace_command(context.command())) context.advance_clock(command.stamp);
  entry_ = std::make_unique<Entry>(context, std::move(command));
  return finish(entry_->run.start(run_keyspace_write(&entry_->run, &entry_->writer)));
}

Status AppliedKeyspaces::resume() {
  return finish(entry_->run.resume());
}

Status AppliedKeyspaces::finish(Status status) {
  if (status.code == StatusCode::would_block) return status;
  const std::unique_ptr<Entry> entry = std::move(entry_);
  KeyspaceRun& run = entry->run;
  TransitMemory* memory = entry->context.result_memory;
  EntryOutcome& outcome = *entry->context.outcome;
  if (run.wanted_bytes() != 0) {
    outcome.code = kOverAllowance;
    outcome.wanted_allowance = run.wanted_bytes() < kMaxEntryBytes
                                   ? static_cast<uint32_t>(run.wanted_bytes())
                                   : kWholeAllowance;
    return status;
  }
  if (memory && run.code() == KvCode::ok && run.reply.bytes() > TransitMemory::kSmallResultBytes &&
      memory->free_bytes() == 0) {
    // The entry has taken effect on all replicas, so it cannot be refused here.
    outcome.code = KvCode::unknown_outcome;
    return status;
  }
  outcome.value = run.reply.finish(run.code(), run.state);
  if (memory) outcome.value = memory->charge(std::move(outcome.value));
  return status;
}

void AppliedKeyspaces::batch_begins() {
  entry_.reset();
}

const std::shared_ptr<CountCache>& AppliedKeyspaces::counts() {
  if (!counts_) counts_ = std::make_shared<CountCache>();
  return counts_;
}

}  // namespace grey::kv
