// The one thread that brings tables into the file, and clears what nobody names any more.
#include <chrono>

#include "lmdb_engine.h"
#include "lmdb_tree.h"

namespace grey::lmdb {
namespace {

constexpr uint64_t kClearedAtOnce = 10'000;  // entries a transaction: writers wait for it
constexpr uint64_t kSmallestBufferBytes = 4 << 20;
constexpr uint64_t kSmallestTableCost = 1 << 20;
constexpr uint64_t kDeleteReserveBytes = 64 << 20;
// Free pages are released after so long without a flush. Frequent flushes use them again.
constexpr std::chrono::seconds kReleaseDelay{3};
constexpr std::chrono::seconds kLongestReleaseDelay{192};

int put_table(WriteTxn& txn, uint32_t space, const MemTable& table) {
  int code = 0;
  for (const auto& [from, to] : table.erased().all()) {
    if (code == 0) code = tree_erase_range(txn, space, from, to);
  }
  table.visit([&](const Change& change) {
    if (code != 0) return;
    code = change.erased() ? tree_erase(txn, space, change.key())
                           : tree_put(txn, space, change.key(), change.value());
  });
  return code;
}

bool has_views(const ClosedTable& closed) {
  return std::any_of(closed.views.begin(), closed.views.end(),
                     [](const auto& view) { return !view.expired(); });
}

}  // namespace

// Of a partition what goes into one transaction.
struct LmdbEngine::Taken {
  PartitionRef partition;
  std::vector<std::shared_ptr<const MemTable>> tables;
  PositionRecord position;  // behind the last of them
  bool overtakes = false;   // an import, whose record goes
};

void LmdbEngine::flush(std::function<void(Status)> done) {
  {
    const std::lock_guard lock(flush_mutex_);
    if (!stopping_) {
      waiting_.push_back(std::move(done));
      wake_.notify_all();
      return;
    }
  }
  done(make_status(StatusCode::cancelled));
}

// A delete copies the leaf page that it changes, so it takes space before it frees any.
uint64_t LmdbEngine::reserved_bytes() const {
  if (buffer_bytes_ == 0) return 0;  // not open yet
  const uint64_t leaf_bytes = file_.figures().leaf_pages * file_.page_bytes();
  return waiting_bytes() + std::min(leaf_bytes / 4, kDeleteReserveBytes);
}

void LmdbEngine::reclaim() {
  const std::lock_guard lock(flush_mutex_);
  reclaim_wanted_ = true;
  wake_.notify_all();
}

// A table is flushed whole: one that outgrows the free space would block the deletes behind it.
// Two buffers can be waiting, and the pages of the last two commits are not reusable yet.
void LmdbEngine::fit_buffer_to_disk() {
  const uint64_t fitting = file_.writable_bytes() / 8;
  buffer_bytes_ = std::min(options_.write_buffer, std::max(fitting, kSmallestBufferBytes));
  max_table_cost_ = std::max(fitting / 4, kSmallestTableCost);
}

void LmdbEngine::run() {
  std::unique_lock lock(flush_mutex_);
  bool stopping = false;
  std::chrono::seconds release_delay = kReleaseDelay;
  while (!stopping) {
    const auto asked = [this] { return stopping_ || !waiting_.empty(); };
    const auto full = [this] { return waiting_bytes() >= buffer_bytes_; };
    const auto has_work = [&] { return asked() || full() || reclaim_wanted_ || !garbage_.empty(); };
    bool release_is_due = false;
    const bool again = !last_flush_.ok();
    if (again) {
      // A full disk is tried now and then.
      wake_.wait_for(lock, std::chrono::seconds(1), asked);
    } else if (file_.has_shrunk()) {
      release_is_due = !wake_.wait_for(lock, release_delay, has_work);
      // An open view, or an error of the file system, can keep the pages for long.
      if (release_is_due) release_delay = std::min(2 * release_delay, kLongestReleaseDelay);
    } else {
      release_delay = kReleaseDelay;
      wake_.wait(lock, has_work);
    }
    stopping = stopping_;
    const bool reclaiming = std::exchange(reclaim_wanted_, false);
    const bool wanted = again || reclaiming || asked() || full();
    const auto waiting = std::exchange(waiting_, {});
    lock.unlock();
    Status status = wanted ? flush_all() : ok_status();
    for (const auto& done : waiting) done(status);
    if ((status.ok() || status.code == StatusCode::no_space) && !stopping) {
      if (const Status cleared = clear_garbage(); !cleared.ok()) status = cleared;
    }
    const bool sound = status.ok() || status.code == StatusCode::no_space;
    if ((reclaiming || release_is_due) && sound && !stopping) file_.release_free_pages();
    fit_buffer_to_disk();
    lock.lock();
    last_flush_ = status;
    room_.notify_all();
  }
  for (const auto& done : std::exchange(waiting_, {})) done(make_status(StatusCode::cancelled));
}

// On a nearly full disk this takes several transactions, which reuse each other's freed pages.
Status LmdbEngine::flush_all() {
  const std::lock_guard changing(changing_);
  if (file_.has_space_to_rewrite()) resume_blocked_work();
  for (const PartitionRef& partition : open_partitions()) {
    const std::lock_guard lock(partition->mutex);
    if (partition->suspended) continue;
    partition->close_table();
    partition->due_tables = partition->closed.size();
  }
  for (uint64_t budget = UINT64_MAX;;) {
    const uint64_t cheapest = cheapest_table_cost();
    if (cheapest == UINT64_MAX) return ok_status();
    budget = std::min(budget, file_.writable_bytes() / 4);
    uint64_t cost = 0;
    std::vector<Taken> all = take_tables(std::max(budget, cheapest), &cost);
    // The cost is far too high for adjacent keys, so a table is tried if only its bytes fit.
    if (all.empty() || !file_.has_room(all.front().tables.front()->bytes())) {
      return make_status(StatusCode::no_space, "not enough disk space for a flush");
    }
    const Status status = flush_tables(all);
    if (status.ok()) continue;
    if (status.code != StatusCode::no_space || cost <= cheapest) return status;
    budget = cost / 4;
  }
}

// Also returns ok if it has suspended a partition instead; the other tables are then still due.
Status LmdbEngine::flush_tables(std::vector<Taken>& all) {
  const Taken* failed = nullptr;
  const auto work = [&](WriteTxn& txn) {
    int code = 0;
    for (const Taken& taken : all) {
      txn.preserve_gaps(has_gaps(taken.position.space));
      for (const auto& table : taken.tables) {
        if (code == 0) code = put_table(txn, taken.position.space, *table);
      }
      failed = code != 0 ? &taken : nullptr;
      const uint32_t number = taken.partition->number;
      if (code == 0) {
        const std::string record = encode(taken.position);
        code = txn.put(record_key(RecordTag::position, number), view_of(record));
      }
      if (code == 0 && taken.overtakes) code = erase_record(txn, RecordTag::import, number);
      if (code != 0) break;
    }
    return code;
  };
  bool blocked = false;
  const Status status = commit(work, &blocked);
  if (blocked && failed) {
    set_suspended(*failed->partition, true);
    return ok_status();
  }
  // The corrupt page is one that all partitions need.
  if (blocked) {
    for (const Taken& taken : all) mark_corrupt(taken.position.space);
  }
  if (!status.ok()) return status;
  const std::shared_ptr<Frozen> file = file_.freeze();
  for (Taken& taken : all) settle(taken, file);
  return ok_status();
}

// Among the oldest due tables of the partitions. UINT64_MAX if none is due.
uint64_t LmdbEngine::cheapest_table_cost() {
  uint64_t cheapest = UINT64_MAX;
  for (const PartitionRef& partition : open_partitions()) {
    const std::lock_guard lock(partition->mutex);
    if (partition->due_tables == 0) continue;
    const MemTable& table = *partition->closed.front().table;
    cheapest = std::min(cheapest, flush_cost(table.bytes(), table.size()));
  }
  return cheapest;
}

// The oldest due tables that fit the budget; but no further than a view shows, so that the file
// alone will say the same as the view: then that holds on to no tables any more.
std::vector<LmdbEngine::Taken> LmdbEngine::take_tables(uint64_t budget, uint64_t* cost) {
  std::vector<Taken> all;
  uint64_t bytes = 0;
  uint64_t entries = 0;
  for (const PartitionRef& partition : open_partitions()) {
    const std::lock_guard lock(partition->mutex);
    Taken taken{partition, {}, partition->position, false};
    for (size_t i = 0; i < partition->due_tables; ++i) {
      const ClosedTable& closed = partition->closed[i];
      if (flush_cost(bytes + closed.table->bytes(), entries + closed.table->size()) > budget) break;
      bytes += closed.table->bytes();
      entries += closed.table->size();
      taken.tables.push_back(closed.table);
      if (has_views(closed)) break;
    }
    if (taken.tables.empty()) continue;
    taken.position.applied_index = taken.tables.back()->applied_index();
    taken.position.applied_term = taken.tables.back()->applied_term();
    taken.overtakes = partition->overtaken &&
                      taken.position.applied_index >= partition->unfinished->applied_index;
    all.push_back(std::move(taken));
  }
  *cost = flush_cost(bytes, entries);
  return all;
}

void LmdbEngine::settle(Taken& taken, const std::shared_ptr<Frozen>& file) {
  Partition& partition = *taken.partition;
  const std::lock_guard lock(partition.mutex);
  const auto behind = partition.closed.begin() + static_cast<ptrdiff_t>(taken.tables.size());
  for (const auto& waiting : std::prev(behind)->views) {
    const std::shared_ptr<FrozenContent> view = waiting.lock();
    if (view && file) view->settle(file);
  }
  partition.closed.erase(partition.closed.begin(), behind);
  partition.due_tables -= taken.tables.size();
  for (const auto& table : taken.tables) {
    table_bytes_ -= table->bytes();
    table_entries_ -= table->size();
  }
  partition.stored_position = taken.position;
  partition.durable_index = taken.position.applied_index;
  if (!taken.overtakes) return;
  add_garbage(partition.unfinished->space);
  partition.unfinished.reset();
  partition.overtaken = false;
}

void LmdbEngine::add_garbage(uint32_t space) {
  const std::lock_guard lock(flush_mutex_);
  garbage_.push_back(space);
  wake_.notify_all();
}

// A little at a time, since tables may fill meanwhile.
Status LmdbEngine::clear_garbage() {
  uint32_t space = 0;
  {
    const std::lock_guard lock(flush_mutex_);
    if (garbage_.empty()) return ok_status();
    space = garbage_.back();
  }
  const std::lock_guard changing(changing_);
  bool left = true;
  const auto work = [&](WriteTxn& txn) {
    const int code = tree_clear(txn, space, kClearedAtOnce, &left);
    FormatRecord format = format_;
    if (code != 0 || left || format.spaces_with_gaps.erase(space) == 0) return code;
    return put_format(txn, format);
  };
  bool blocked = false;
  const Status status = commit(work, &blocked);
  if (blocked) {
    log_line(host_, LogLevel::warning, "cannot delete replaced data: ", status.text);
    const std::lock_guard lock(flush_mutex_);
    std::erase(garbage_, space);
    blocked_garbage_.insert(space);
    return ok_status();
  }
  if (!status.ok() || left) return status;
  {
    const std::lock_guard lock(flush_mutex_);
    std::erase(garbage_, space);
    corrupt_spaces_.erase(space);
    format_.spaces_with_gaps.erase(space);
    if (!format_.spaces_with_gaps.empty()) return ok_status();
  }
  file_.discard_originals();
  return ok_status();
}

}  // namespace grey::lmdb
