#include "shard/versioned/range_walk.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "grey/glue/mark.h"
#include "shard/versioned/key_index.h"

namespace grey::kv {
namespace {

constexpr uint32_t kMaxRecentChanges = 4096;
constexpr uint32_t kReplacedPageKeys = 1024;
constexpr uint64_t kRestoredPageBytes = 1 << 20;

}  // namespace

RangeWalk::RangeWalk(KeyspaceRun* run, const KvVersionedOperation& operation, int64_t revision)
    : run_(run),
      revision_(revision),
      is_single_(operation.end.size == 0),
      uses_change_log_(!is_single_),
      recent_through_(revision) {
  span_.start = data_record_key(text_of(operation.key));
  span_.end = is_single_ ? span_.start + '\0' : data_record_key(text_of(operation.end));
}

Async<> RangeWalk::next(uint32_t limit, uint32_t value_bytes, ScannedRecords* page) {
  span_.limit = limit;
  span_.value_bytes = value_bytes;
  bool is_unchanged = false;
  if (is_single_) {
    EngineRecord record{span_.start, {}};
    co_await run_->get(record.key, value_bytes, &record.value);
    page->records.clear();
    page->end = span_.end;
    if (!record.value.empty()) {
      is_unchanged = run_->version_of(record.value).item.mod_revision <= revision_;
      page->records.push_back(std::move(record));
    }
  } else {
    // An allowance counts whole values, because the engine reads them even for their heads.
    if (run_->has_allowance()) span_.value_bytes = kWholeValue;
    co_await run_->scan_page(span_, page);
    span_.value_bytes = value_bytes;
  }
  int64_t latest = is_unchanged ? revision_ : run_->state.status.revision;
  if (run_->is_live() && !is_unchanged) co_await run_->check_latest(revision_, &latest);
  if (latest > revision_) {
    // The sizes of the changes and old versions that it passes are not known.
    if (!std::exchange(has_read_history_, true) && !run_->has_whole_allowance()) {
      run_->spend(run_->state.status.history_bytes);
    }
    FirstChanges replacements;
    if (uses_change_log_) co_await read_recent_changes(latest);
    // The old versions of a range can be any number.
    if (!uses_change_log_ && !is_single_ && !run_->is_live()) run_->refuse(KvCode::too_large);
    if (!uses_change_log_) co_await find_replacements(page, &replacements);
    const FirstChanges& changes = uses_change_log_ ? recent_ : replacements;
    co_await restore_versions(changes, page);
    if (run_->is_live()) co_await run_->check_latest(revision_, &latest);
  } else {
    visit(page);
  }
  span_.start = page->end;
}

// A key that is in the index and was created by the revision has existed ever since. Any other that
// existed then has changed since.
Async<> RangeWalk::count_next(uint32_t limit, uint64_t* count) {
  const ScanSpan span{index_key(user_key_in_data(span_.start)),
                      index_key(user_key_in_data(span_.end)), limit};
  ScannedRecords index;
  co_await run_->scan_page(span, &index);
  std::erase_if(index.records, [this](const EngineRecord& record) {
    return indexed_create_revision(record) > revision_;
  });
  ScannedRecords page;
  page.end = data_record_key(user_key_in_index(index.end));
  *count = 0;
  int64_t latest = 0;
  co_await run_->check_latest(revision_, &latest);
  if (latest > revision_) {
    FirstChanges replacements;
    if (uses_change_log_) co_await read_recent_changes(latest);
    if (!uses_change_log_) co_await find_replacements(&page, &replacements);
    index.end_at(index_key(user_key_in_data(page.end)));
    const FirstChanges& changes = uses_change_log_ ? recent_ : replacements;
    co_await count_deleted(changes, index, count);
    co_await run_->check_latest(revision_, &latest);
  }
  *count += index.records.size();
  span_.start = page.end;
}

Async<> RangeWalk::count_deleted(const FirstChanges& changes, const ScannedRecords& index,
                                 uint64_t* count) {
  std::string version;
  for (auto change = changes.lower_bound(span_.start); change != changes.end(); ++change) {
    const std::string indexed = index_key(user_key_in_data(change->first));
    if (indexed >= index.end) break;
    if (std::ranges::binary_search(index.records, indexed, {}, &EngineRecord::key)) continue;
    const std::string key = old_version_key(user_key_in_data(change->first), change->second);
    co_await run_->get(key, kVersionHeadBytes, &version);
    if (!version.empty() && run_->version_of(version).item.mod_revision <= revision_) ++*count;
  }
}

void RangeWalk::visit(ScannedRecords* page) {
  run_->visit_keys(page->records.size());
  if (is_single_ || !run_->has_allowance()) return;
  for (EngineRecord& record : page->records) {
    run_->spend(record.key.size() + record.value.size());
    if (record.value.size() > span_.value_bytes) record.value.resize(span_.value_bytes);
  }
}

Async<> RangeWalk::read_recent_changes(int64_t latest) {
  uses_change_log_ = latest - revision_ < kMaxRecentChanges && recent_.size() < kMaxRecentChanges;
  if (!uses_change_log_) co_return;
  const std::string_view root = run_->command.root;
  const ScanSpan span{change_bound(root, recent_through_ + 1), change_bound(root, latest + 1),
                      kMaxRecentChanges, 0};
  ScannedRecords changes;
  co_await run_->scan(span, &changes);
  uses_change_log_ = changes.end == span.end;
  recent_through_ = latest;
  run_->visit_keys(changes.records.size());
  for (const EngineRecord& record : changes.records) {
    const ChangeKey change = decode_change_key(root, record.key);
    std::string key = data_record_key(change.key);
    if (key >= span_.start && key < span_.end) recent_.emplace(std::move(key), change.revision);
  }
}

// Shortens the page if too many of its keys have been replaced. A key with many old versions costs
// one seek, after the first page of them.
Async<> RangeWalk::find_replacements(ScannedRecords* page, FirstChanges* out) {
  const std::string_view start = user_key_in_data(span_.start);
  ScanSpan span{old_version_key(start, revision_ + 1),
                old_version_bound(user_key_in_data(page->end)), is_single_ ? 1 : kReplacedPageKeys,
                0};
  ScannedRecords versions;
  std::string key;
  int64_t replaced_at = 0;
  while (span.start < span.end) {
    co_await run_->scan(span, &versions);
    for (const EngineRecord& record : versions.records) {
      if (!decode_old_version_key(record.key, &key, &replaced_at)) run_->refuse(KvCode::internal);
      if (replaced_at > revision_) out->emplace(data_record_key(key), replaced_at);
    }
    if (versions.end == span.end) co_return;
    const bool is_found = replaced_at > revision_;
    if (is_found && out->size() >= kReplacedPageKeys) {
      page->end_at(data_record_key(key) + '\0');
      co_return;
    }
    span.start = is_found ? old_version_bound(key + '\0') : old_version_key(key, revision_ + 1);
  }
}

Async<> RangeWalk::restore_versions(const FirstChanges& changes, ScannedRecords* page) {
  const auto is_newer = [this](const EngineRecord& record) {
    return run_->version_of(record.value).item.mod_revision > revision_;
  };
  std::deque<std::string> versions;
  RecordEdits edits;
  uint64_t bytes = 0;
  for (auto change = changes.lower_bound(span_.start);
       change != changes.end() && change->first < page->end; ++change) {
    if (bytes >= kRestoredPageBytes) {
      page->end_at(change->first);
      break;
    }
    run_->visit_keys(1);

    const std::string key = old_version_key(user_key_in_data(change->first), change->second);
    std::string& version = versions.emplace_back();
    co_await run_->get(key, span_.value_bytes, &version);
    bytes += version.size();
    if (version.empty() || run_->version_of(version).item.mod_revision > revision_) continue;
    GREY_MARK("keyspace: a read finds an old version");
    edits[change->first] = version;
  }
  visit(page);
  std::erase_if(page->records, is_newer);
  page->merge(edits, span_.value_bytes);
}

}  // namespace grey::kv
