#include "shard/versioned/unchanged_ranges.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "grey/glue/mark.h"
#include "shard/versioned/erased_deletions.h"
#include "shard/versioned/keyspace_writer.h"
#include "shard/versioned/range_walk.h"

namespace grey::kv {
namespace {

// Nothing if the record is missing, or older than the compaction at `compacted`. It scans, because
// a lookup would count against the allowance of a client's write.
Async<> load_erased_deletions(KeyspaceRun* run, int64_t compacted,
                              std::optional<ErasedDeletions>* out) {
  const std::string key = erased_deletions_key(run->command.root);
  const ScanSpan span{key, key + '\0', 1, kWholeValue};
  ScannedRecords found;
  co_await run->scan(span, &found);
  ErasedDeletions deletions;
  const bool is_current = !found.records.empty() && deletions.decode(found.records.front().value) &&
                          deletions.keyspace_id == run->state.id &&
                          deletions.compacted >= compacted;
  out->reset();
  if (is_current) *out = std::move(deletions);
}

// Finds the first change of a range, from a revision on, that has left a trace in a stored version.
//
// Entries are applied meanwhile, and can move a trace from a current version to an old one, and
// from there to the erased deletions. It reads them in that order, so it misses none.
//
// etcd's Go client resumes a watch that has had no event at the revision of its creation, which is
// often that of a put of the watched key. One such put is therefore reported as an event.
class FirstChangeSearch {
 public:
  FirstChangeSearch(KeyspaceRun* run, const keyspace_op::SkipUnchanged& skip)
      : run_(run),
        from_(skip.from),
        wants_previous_(skip.with_previous),
        start_(text_of(skip.key)),
        end_(skip.end.size == 0 ? start_ + '\0' : string_of(skip.end)) {}

  // INT64_MAX if there is none.
  int64_t first_change() const { return first_change_; }

  Async<> scan_versions(bool are_old) {
    const auto bound_of = are_old ? old_version_bound : data_record_key;
    ScanSpan span{bound_of(start_), bound_of(end_), kWalkPageKeys, kVersionHeadBytes};
    ScannedRecords page;
    std::string key;
    while (span.start < span.end && first_change_ >= run_->state.status.compacted) {
      co_await run_->scan_page(span, &page);
      for (const EngineRecord& record : page.records) {
        int64_t replaced_at = 0;
        if (are_old && !decode_old_version_key(record.key, &key, &replaced_at)) {
          run_->refuse(KvCode::internal);
        }
        note(replaced_at);
        note_version(record, are_old ? key : user_key_in_data(record.key));
      }
      span.start = page.end;
    }
  }

  Async<> refuse_if_erased() {
    KeyspaceState now;
    co_await run_->load_state(&now);
    if (now.id != run_->state.id || now.phase != KeyspacePhase::active) {
      run_->refuse(kKeyspaceInactive);
    }
    std::optional<ErasedDeletions> deletions;
    co_await load_erased_deletions(run_, now.status.compacted, &deletions);
    if (run_->is_stopped()) co_return;
    const bool has_end = has_mark(end_, run_->command.root, kKeyMark);
    const std::string_view end = has_end ? text_of(run_->client_key(end_)) : "";
    if (deletions && first_change_ >= deletions->compacted &&
        !deletions->may_have(text_of(run_->client_key(start_)), end, from_)) {
      co_return;
    }
    run_->state = now;
    run_->refuse(kRevisionCompacted);
  }

  // Adds the put at the first revision to the reply, if there is one, as kReadChanges would.
  Async<> report_first_put() {
    if (put_key_.empty() || first_change_ == from_) co_return;
    std::string bytes;
    co_await run_->get(put_engine_key_, kWholeValue, &bytes);
    KvVersionedItem item = run_->version_of(bytes).item;
    // It may have been replaced meanwhile.
    if (item.mod_revision != from_) co_return run_->refuse(kRevisionCompacted);
    item.key = run_->client_key(put_key_);
    run_->reply.add(item);
    run_->reply.add(KvVersionedItem{});
  }

 private:
  // The order of several puts is lost with the history, and so is the version that a put replaced.
  void note_version(const EngineRecord& record, std::string_view key) {
    const KvVersionedItem item = run_->version_of(record.value).item;
    if (item.mod_revision != from_ || (!put_key_.empty() && put_key_ != key) ||
        (wants_previous_ && item.version != 1)) {
      return note(item.mod_revision);
    }
    put_key_ = key;
    put_engine_key_ = record.key;
  }

  void note(int64_t revision) {
    if (revision >= from_) first_change_ = std::min(first_change_, revision);
  }

  KeyspaceRun* const run_;
  const int64_t from_;
  const bool wants_previous_;
  const std::string start_;
  const std::string end_;
  int64_t first_change_ = INT64_MAX;  // apart from the put
  std::string put_key_;               // a user's key; empty if there is no such put
  std::string put_engine_key_;
};

}  // namespace

Async<> record_erased_deletions(KeyspaceRun* run, KeyspaceWriter* writer,
                                int64_t compacted_before) {
  const int64_t compacted = run->state.status.compacted;
  // Whatever its version, a command keeps an existing record correct.
  std::optional<ErasedDeletions> deletions;
  co_await load_erased_deletions(run, compacted_before, &deletions);
  if (run->is_stopped()) co_return;
  if (!deletions) {
    if (compacted == compacted_before || !run->command.tracks_deletions()) co_return;
    deletions.emplace();
    deletions->keyspace_id = run->state.id;
    deletions->since = compacted_before;
  }
  deletions->compacted = compacted;
  deletions->add(writer->erased_deletions());
  writer->put(erased_deletions_key(run->command.root), deletions->encode());
}

Async<> skip_unchanged(KeyspaceRun* run, KvVersionedResult* result) {
  const auto skip = run->arguments<keyspace_op::SkipUnchanged>();
  if (skip.keyspace_id != run->state.id) run->refuse(kNoKeyspace);
  if (skip.from < 1) run->refuse(KvCode::bad_request);
  FirstChangeSearch search(run, skip);
  co_await search.refuse_if_erased();  // which often spares the scans
  co_await search.scan_versions(false);
  co_await search.scan_versions(true);
  co_await search.refuse_if_erased();
  if (run->is_stopped()) co_return;
  co_await search.report_first_put();
  GREY_MARK("keyspace: a watch skips compacted history");
  result->revision = std::min(search.first_change() - 1, run->state.status.revision);
}

}  // namespace grey::kv
