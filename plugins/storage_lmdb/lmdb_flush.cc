// The one thread that brings tables into the file, and clears what nobody names any more.
#include <chrono>

#include "lmdb_engine.h"
#include "lmdb_tree.h"

namespace grey::lmdb {
namespace {

constexpr uint64_t kClearedAtOnce = 10'000;  // entries a transaction: writers wait for it
constexpr uint64_t kSmallestBufferBytes = 4 << 20;
constexpr uint64_t kDeleteReserveBytes = 64 << 20;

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

// A flush is all or nothing: one that outgrows the free space would block the deletes behind it.
// Two buffers can be waiting, and the pages of the last two commits are not reusable yet.
void LmdbEngine::fit_buffer_to_disk() {
  const uint64_t fitting = std::max(file_.writable_bytes() / 8, kSmallestBufferBytes);
  buffer_bytes_ = std::min(options_.write_buffer, fitting);
}

void LmdbEngine::run() {
  std::unique_lock lock(flush_mutex_);
  bool stopping = false;
  while (!stopping) {
    const auto asked = [this] { return stopping_ || !waiting_.empty(); };
    const auto full = [this] { return waiting_bytes() >= buffer_bytes_; };
    const bool again = !last_flush_.ok();
    if (again) {
      // A full disk is tried now and then.
      wake_.wait_for(lock, std::chrono::seconds(1), asked);
    } else {
      wake_.wait(lock, [&] { return asked() || full() || reclaim_wanted_ || !garbage_.empty(); });
    }
    stopping = stopping_;
    const bool reclaiming = std::exchange(reclaim_wanted_, false);
    const bool wanted = again || reclaiming || asked() || full();
    const auto waiting = std::exchange(waiting_, {});
    lock.unlock();
    Status status = wanted ? flush_all() : ok_status();
    for (const auto& done : waiting) done(status);
    if (status.ok() && !stopping) status = clear_garbage();
    const bool sound = status.ok() || status.code == StatusCode::no_space;
    if (reclaiming && sound && !stopping) file_.release_free_pages();
    fit_buffer_to_disk();
    lock.lock();
    last_flush_ = status;
    room_.notify_all();
  }
  for (const auto& done : std::exchange(waiting_, {})) done(make_status(StatusCode::cancelled));
}

Status LmdbEngine::flush_all() {
  bool more = true;
  Status status = ok_status();
  while (more && status.ok()) status = flush_once(&more);
  return status;
}

Status LmdbEngine::flush_once(bool* more) {
  const std::lock_guard changing(changing_);
  *more = false;
  std::vector<Taken> all = take_tables(more);
  if (all.empty()) return ok_status();
  if (!file_.has_room(waiting_bytes())) {
    return make_status(StatusCode::no_space, "not enough disk space for a flush");
  }
  Partition* unwritable = nullptr;
  const Status status = commit([&](WriteTxn& txn) {
    int code = 0;
    for (const Taken& taken : all) {
      txn.set_space(taken.position.space);
      for (const auto& table : taken.tables) {
        if (code == 0) code = put_table(txn, taken.position.space, *table);
      }
      const uint32_t number = taken.partition->number;
      if (code == 0) {
        const std::string record = encode(taken.position);
        code = txn.put(record_key(RecordTag::position, number), view_of(record));
      }
      if (code == 0 && taken.overtakes) code = erase_record(txn, RecordTag::import, number);
      if (code == kLostKeys) unwritable = taken.partition.get();
      if (code != 0) break;
    }
    return code;
  });
  if (unwritable) {
    suspend_writes(*unwritable);
    *more = true;
    return ok_status();
  }
  if (!status.ok()) return status;
  const std::shared_ptr<Frozen> file = file_.freeze();
  for (Taken& taken : all) settle(taken, file);
  return ok_status();
}

// All that has gathered; but no further than a view shows, so that the file alone will say the same
// as the view: then that holds on to no tables any more.
std::vector<LmdbEngine::Taken> LmdbEngine::take_tables(bool* more) {
  std::vector<PartitionRef> partitions;
  {
    const std::shared_lock lock(partitions_mutex_);
    for (const auto& [number, partition] : partitions_) partitions.push_back(partition);
  }
  std::vector<Taken> all;
  for (const PartitionRef& partition : partitions) {
    const std::lock_guard lock(partition->mutex);
    if (partition->unwritable) continue;
    auto& closed = partition->closed;
    if (partition->open) closed.push_back({std::move(partition->open), {}});
    partition->open.reset();
    if (closed.empty()) continue;
    const auto last = std::find_if(closed.begin(), std::prev(closed.end()), has_views);
    *more = *more || std::next(last) != closed.end();
    Taken taken{partition, {}, partition->position, false};
    for (auto it = closed.begin(); it != std::next(last); ++it) taken.tables.push_back(it->table);
    taken.position.applied_index = last->table->applied_index();
    taken.position.applied_term = last->table->applied_term();
    taken.overtakes = partition->overtaken &&
                      taken.position.applied_index >= partition->unfinished->applied_index;
    all.push_back(std::move(taken));
  }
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
  const Status status =
      commit([&](WriteTxn& txn) { return tree_clear(txn, space, kClearedAtOnce, &left); });
  if (!status.ok() || left) return status;
  {
    const std::lock_guard lock(flush_mutex_);
    std::erase(garbage_, space);
    corrupt_spaces_.erase(space);
    if (!corrupt_spaces_.empty()) return ok_status();
  }
  file_.discard_originals();
  return ok_status();
}

}  // namespace grey::lmdb
