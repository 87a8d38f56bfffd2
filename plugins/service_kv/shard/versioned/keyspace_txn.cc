#include "shard/versioned/keyspace_txn.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "shard/versioned/key_index.h"
#include "shard/versioned/keyspace_leases.h"
#include "shard/versioned/keyspace_writer.h"
#include "shard/versioned/range_collector.h"
#include "shard/versioned/range_walk.h"

namespace grey::kv {
namespace {

bool satisfies(const KvVersionedOperation& compare, const KvVersionedItem& item) {
  if (compare.field == KvVersionedField::value && item.version == 0) return false;
  const int64_t number = compare.number;
  const KvVersionedItem operand{item.key, compare.value, number, number, number, number};
  const std::strong_ordering order = compare_items(compare.field, item, operand);
  if (compare.relation == KvRelation::greater) return std::is_gt(order);
  if (compare.relation == KvRelation::less) return std::is_lt(order);
  return std::is_eq(order) == (compare.relation == KvRelation::equal);
}

class KeyspaceTxn {
 public:
  KeyspaceTxn(KeyspaceRun* run, KeyspaceWriter* writer, CountCache* counts)
      : run_(run), writer_(writer), counts_(counts), base_(run->state.status.revision) {}

  Async<> choose_path();
  Async<> check_path();
  Async<> perform_path();
  void commit();

 private:
  struct Step {
    uint32_t index = 0;
    bool held = false;
    LeaseId lease{};  // of a put
  };
  // The versions of a key that the entry has looked up or written.
  struct Slot {
    std::string stored;
    std::optional<std::string> written;
    size_t change = 0;  // the index of the one that wrote it

    const std::string& current() const { return written ? *written : stored; }
  };
  using Slots = std::map<std::string, Slot, std::less<>>;  // by engine key
  struct Change {
    Slots::iterator slot;
    std::optional<std::string> superseded = {};  // its version, if a later one replaces it
  };

  const KvVersionedOperation& operation(const Step& step) const {
    return run_->command.operations[step.index];
  }
  int64_t revision() const { return changed_.empty() ? base_ : base_ + 1; }

  Async<> evaluate(const KvVersionedOperation& compare, bool* holds);
  Async<> load(ByteView key, Slots::iterator* out);
  Async<> next_page(RangeWalk* walk, uint32_t limit, uint32_t value_bytes, ScannedRecords* page);
  Async<> read_range(const KvVersionedOperation& range, KvVersionedResult* result);
  Async<> count_rest(RangeWalk* walk, RangeCollector* collector, CountCache::Listing* listing);
  Async<> put(const Step& step);
  Async<> erase(const KvVersionedOperation& range, KvVersionedResult* result);
  void write(Slots::iterator slot, uint32_t flags, std::string version);

  KeyspaceRun* const run_;
  KeyspaceWriter* const writer_;
  CountCache* const counts_;
  const int64_t base_;
  std::vector<Step> path_;
  Slots slots_;
  std::vector<Change> changed_;  // in the order of their events
};

Async<> KeyspaceTxn::choose_path() {
  const std::vector<KvVersionedOperation>& operations = run_->command.operations;
  std::vector<std::pair<uint32_t, uint32_t>> skipped;  // else branches, the innermost last
  uint32_t next = 0;
  while (next < operations.size()) {
    if (!skipped.empty() && skipped.back().first == next) {
      next = skipped.back().second;
      skipped.pop_back();
      continue;
    }
    const KvVersionedOperation& txn = operations[next];
    Step step{next++, txn.verb == KvVersionedVerb::txn};
    const uint32_t then_end = next + txn.compare_count + txn.then_count;
    for (uint32_t i = 0; i < txn.compare_count && step.held; ++i) {
      co_await evaluate(operations[next + i], &step.held);
    }
    next = step.held ? next + txn.compare_count : then_end;
    if (step.held && txn.else_count != 0) skipped.emplace_back(then_end, then_end + txn.else_count);
    path_.push_back(step);
  }
}

// It reads the whole range, because where a page ends differs between replicas.
Async<> KeyspaceTxn::evaluate(const KvVersionedOperation& compare, bool* holds) {
  if (writer_ && compare.end.size == 0) {
    auto slot = slots_.end();
    co_await load(compare.key, &slot);
    *holds = satisfies(compare, run_->version_of(slot->second.stored).item);
    co_return;
  }
  const uint32_t bytes = compare.field == KvVersionedField::value
                             ? kVersionHeadBytes + static_cast<uint32_t>(compare.value.size) + 1
                             : kVersionHeadBytes;
  RangeWalk walk(run_, compare, base_);
  ScannedRecords page;
  bool is_empty = true;
  while (!walk.has_ended()) {
    co_await walk.next(kWalkPageKeys, bytes, &page);
    for (const EngineRecord& record : page.records) {
      is_empty = false;
      run_->visit_bytes(record.value.size());
      *holds = *holds && satisfies(compare, run_->version_of(record.value).item);
    }
  }
  if (is_empty) *holds = satisfies(compare, {});
}

Async<> KeyspaceTxn::load(ByteView key, Slots::iterator* out) {
  const auto inserted = slots_.try_emplace(data_record_key(text_of(key)));
  *out = inserted.first;
  if (!inserted.second) co_return;
  Slot& slot = inserted.first->second;
  co_await run_->get(inserted.first->first, kWholeValue, &slot.stored);
  run_->hold(slot.stored.size());
}

// The order of the checks decides the error of a request that has several faults. It is etcd's.
Async<> KeyspaceTxn::check_path() {
  LeaseId permitted = kNoLease;
  for (Step& step : path_) {
    const KvVersionedOperation& each = operation(step);
    if (each.verb != KvVersionedVerb::put) continue;
    auto slot = slots_.end();
    co_await load(each.key, &slot);
    const bool lacks_key =
        (each.flags & (kKvKeepValue | kKvKeepLease)) != 0 && slot->second.stored.empty();
    if (lacks_key && step.index != 0) run_->refuse(KvCode::not_found);
    if (each.lease != 0) {
      co_await find_live_lease(run_, writer_->context(), each.lease, &step.lease);
      if (step.lease == kNoLease) run_->refuse(kNoKeyspaceLease);
      if (std::exchange(permitted, step.lease) != step.lease) {
        co_await require_lease_scope(run_, step.lease);
      }
    }
    if (lacks_key) run_->refuse(KvCode::not_found);
  }
  for (const Step& step : path_) {
    const KvVersionedOperation& each = operation(step);
    if (each.verb != KvVersionedVerb::range || each.number <= 0) continue;
    if (each.number > base_) run_->refuse(kFutureRevision);
    run_->require_history(each.number);
  }
}

Async<> KeyspaceTxn::perform_path() {
  for (const Step& step : path_) {
    if (run_->is_stopped()) break;
    const KvVersionedOperation& each = operation(step);
    KvVersionedResult result{};
    result.operation = step.index;
    result.more = step.held ? 1 : 0;
    if (each.verb == KvVersionedVerb::range) co_await read_range(each, &result);
    if (each.verb == KvVersionedVerb::put) co_await put(step);
    if (each.verb == KvVersionedVerb::erase) co_await erase(each, &result);
    result.revision = revision();
    run_->reply.add(result);
  }
}

// Includes the transaction's writes.
Async<> KeyspaceTxn::next_page(RangeWalk* walk, uint32_t limit, uint32_t value_bytes,
                               ScannedRecords* page) {
  auto slot = slots_.lower_bound(walk->position());
  co_await walk->next(limit, value_bytes, page);
  RecordEdits edits;
  for (; slot != slots_.end() && slot->first < page->end; ++slot) {
    const std::optional<std::string>& written = slot->second.written;
    if (!written) continue;
    edits[slot->first].reset();
    if (!written->empty()) edits[slot->first] = *written;
  }
  run_->visit_keys(edits.size());
  page->merge(edits, value_bytes);
}

Async<> KeyspaceTxn::read_range(const KvVersionedOperation& range, KvVersionedResult* result) {
  const bool is_old = range.number > 0;
  RangeWalk walk(run_, range, is_old ? range.number : base_);
  RangeCollector collector(run_, range);
  const bool uses_counts = counts_ && range.end.size != 0 && collector.takes_first_keys();
  CountCache::Listing listing;
  std::optional<CountCache::Mark> at_start;
  if (uses_counts) {
    listing = {run_->state.id, is_old ? range.number : base_, walk.end()};
    at_start = counts_->find(listing, walk.position());
    if (at_start && at_start->first != walk.position()) at_start.reset();
  }
  ScannedRecords page;
  while (!walk.has_ended() && !(uses_counts && collector.is_full())) {
    const uint32_t limit = collector.wanted_keys();
    const uint32_t bytes = collector.wanted_value_bytes();
    if (is_old) co_await walk.next(limit, bytes, &page);
    if (!is_old) co_await next_page(&walk, limit, bytes, &page);
    for (EngineRecord& record : page.records) collector.add(std::move(record));
    if (!walk.has_ended() && collector.fills_a_part()) {
      collector.finish(result);
      result->more = 1;
      co_return;
    }
  }
  if (!walk.has_ended() && at_start) {
    const std::vector<CountCache::Mark> passed{{walk.position(), collector.count()}};
    counts_->store(listing, passed, at_start->second);
    collector.skip(at_start->second - collector.count());
  } else if (!walk.has_ended()) {
    co_await count_rest(&walk, &collector, &listing);
  }
  collector.finish(result);
}

Async<> KeyspaceTxn::count_rest(RangeWalk* walk, RangeCollector* collector,
                                CountCache::Listing* listing) {
  const std::optional<CountCache::Mark> known = counts_->find(*listing, walk->position());
  if (known) walk->end_at(known->first);
  std::vector<CountCache::Mark> passed;
  bool is_indexed = false;
  co_await can_count_by_index(run_, &is_indexed);
  // Every page leaves a mark. A range that is counted repeatedly starts with small pages, so that
  // the next count from a nearby key finds a mark close to it.
  constexpr uint32_t kRecountedPageKeys = 128;
  uint32_t page_keys = known ? kRecountedPageKeys : kCountedPageKeys;
  ScannedRecords page;
  while (!walk->has_ended()) {
    passed.emplace_back(walk->position(), collector->count());
    uint64_t count = 0;
    if (is_indexed) co_await walk->count_next(page_keys, &count);
    if (!is_indexed) co_await walk->next(kWalkPageKeys, kVersionHeadBytes, &page);
    collector->skip(is_indexed ? count : page.records.size());
    page_keys = std::min(2 * page_keys, kCountedPageKeys);
  }
  if (known) collector->skip(known->second);
  if (!run_->is_stopped()) counts_->store(*listing, passed, collector->count());
}

Async<> KeyspaceTxn::put(const Step& step) {
  const KvVersionedOperation& each = operation(step);
  auto slot = slots_.end();
  co_await load(each.key, &slot);
  const Version previous = run_->version_of(slot->second.current());
  const bool keeps_lease = (each.flags & kKvKeepLease) != 0;
  KvVersionedItem item = previous.item;
  if (item.version++ == 0) item.create_revision = base_ + 1;
  item.mod_revision = base_ + 1;
  if (!keeps_lease) item.lease = each.lease;
  if ((each.flags & kKvKeepValue) == 0) item.value = each.value;
  run_->hold(item.value.size);
  write(slot, each.flags,
        encode_version(writer_->context().revision(),
                       keeps_lease ? previous.record.lease : step.lease, item));
}

Async<> KeyspaceTxn::erase(const KvVersionedOperation& range, KvVersionedResult* result) {
  RangeWalk walk(run_, range, base_);
  ScannedRecords page;
  while (!walk.has_ended()) {
    co_await next_page(&walk, kWalkPageKeys, kWholeValue, &page);
    for (EngineRecord& record : page.records) {
      const auto inserted = slots_.try_emplace(std::move(record.key));
      if (inserted.second) {
        run_->hold(inserted.first->first.size() + record.value.size());
        inserted.first->second.stored = std::move(record.value);
      }
      write(inserted.first, range.flags, "");
      ++result->count;
    }
  }
}

void KeyspaceTxn::write(Slots::iterator slot, uint32_t flags, std::string version) {
  const std::string& previous = slot->second.current();
  if ((flags & kKvWithItems) != 0 && !previous.empty()) {
    KvVersionedItem item = run_->version_of(previous).item;
    item.key = run_->client_key(std::string_view(slot->first).substr(1));
    // The stored version is counted already.
    if (slot->second.written) run_->hold(previous.size());
    run_->reply.add(item);
  }
  // Below feature level 5, a key has one event in a revision.
  if (slot->second.written && run_->command.limits) {
    changed_[slot->second.change].superseded = std::exchange(slot->second.written, {});
  }
  if (!slot->second.written) {
    slot->second.change = changed_.size();
    changed_.push_back({slot});
  }
  slot->second.written = std::move(version);
}

// The batch holds each key several times, so a slot is freed after its last change.
void KeyspaceTxn::commit() {
  for (const auto& [slot, superseded] : changed_) {
    writer_->change(std::string_view(slot->first).substr(1), slot->second.stored,
                    superseded ? *superseded : slot->second.current(), superseded.has_value());
    if (!superseded) slots_.erase(slot);
  }
}

}  // namespace

Async<> run_keyspace_txn(KeyspaceRun* run, KeyspaceWriter* writer, CountCache* counts) {
  KeyspaceTxn txn(run, writer, counts);
  co_await txn.choose_path();
  co_await txn.check_path();
  co_await txn.perform_path();
  if (!run->is_stopped()) txn.commit();
}

}  // namespace grey::kv
