#include "hot/hot_storage.h"

#include <map>
#include <mutex>

#include "grey/glue/plugin.h"
#include "hot/hot_partition.h"
#include "layout/placement.h"
#include "runtime/loops.h"
#include "shard/engine_calls.h"

namespace grey::kv {
namespace {

constexpr size_t kWriteBackSliceRecords = 256;
constexpr uint64_t kWriteBackPauseNs = 2'000'000;
constexpr uint64_t kWriteBackPatienceNs = 1'000'000'000;

}  // namespace

// The partitions of one event loop. None is ever removed, so jobs and imports can refer to them.
class HotStorage::LoopPartitions {
 public:
  LoopPartitions(Loop* loop, Storage* engine, uint64_t bytes, const Failed* failed)
      : shared_(loop, engine, bytes), failed_(failed) {}

  Scope* scope() { return &shared_.scope; }
  const HotUsage* usage() const { return &shared_.usage; }

  HotPartition* find(uint32_t number) {
    assert(scope()->loop()->is_current() && "a partition is used on its own loop");
    if (const auto found = partitions_.find(number); found != partitions_.end()) {
      return &found->second;
    }
    const std::lock_guard lock(mutex_);
    return &partitions_.try_emplace(number, &shared_, number).first->second;
  }

  const HotPartition* find_from_any_thread(uint32_t number) {
    const std::lock_guard lock(mutex_);
    const auto found = partitions_.find(number);
    return found == partitions_.end() ? nullptr : &found->second;
  }

  void schedule_write_back() {
    if (has_pending() && !is_scheduled_) scope()->spawn(write_back_periodically());
  }

  Async<> write_back_now(Status* result) {
    *result = co_await write_back(1, scope()->now_ns() + kWriteBackPatienceNs);
  }

  Async<> stop(Loop* home) {
    Status ignored = ok_status();
    const auto write = [&] { return write_back_now(&ignored); };
    co_await in_scope(home, scope(), write);
    Resumer closed;
    const auto report = [&closed, home] { post(home, [&closed] { closed.resume(); }); };
    post(scope()->loop(), [this, report] { scope()->close(report); });
    co_await closed;
  }

 private:
  bool has_pending() const { return shared_.usage.pending_bytes.get() != 0; }

  Async<> write_back_periodically() {
    is_scheduled_ = true;
    while (has_pending()) {
      const bool has_slept = co_await scope()->sleep(kWriteBackDelayNs);
      if (!has_slept) break;
      const Status status = co_await write_back(kWriteBackPauseNs, 0);
      (void)status;  // the next round tries again
    }
    is_scheduled_ = false;
  }

  // Tries every partition, a busy one until the deadline, and returns the last refusal. A fault
  // goes only to its replica, so that it does not fail the flushes of healthy shards.
  Async<Status> write_back(uint64_t pause_ns, uint64_t deadline_ns) {
    Status result = ok_status();
    size_t records = 0;
    for (auto& entry : partitions_) {
      HotPartition& partition = entry.second;
      if (partition.pending_records() == 0) continue;
      if (records >= kWriteBackSliceRecords) {
        records = 0;
        co_await scope()->sleep(pause_ns);
      }
      records += partition.pending_records();
      Status status = partition.write_back();
      while (status.code == StatusCode::busy) {
        const bool retries = co_await scope()->retry_after(kEngineBusyRetryNs, deadline_ns);
        if (!retries) break;
        status = partition.write_back();
      }
      if (status.code == StatusCode::busy || status.code == StatusCode::no_space) result = status;
      if (const Status fault = partition.take_fault(); !fault.ok()) (*failed_)(entry.first, fault);
    }
    co_return result;
  }

  HotResources shared_;
  const Failed* const failed_;
  std::mutex mutex_;  // for insertions, and for lookups by other threads
  std::map<uint32_t, HotPartition> partitions_;
  bool is_scheduled_ = false;
};

HotStorage::HotStorage(Host* host, Storage* engine, uint64_t max_bytes, LoopOf loop_of,
                       Failed failed)
    : engine_(engine),
      loop_of_(std::move(loop_of)),
      failed_(std::move(failed)),
      metrics_(host->meter()) {
  const uint64_t share = max_bytes / host->loop_count();
  for (uint32_t i = 0; i < host->loop_count(); ++i) {
    loops_.push_back(std::make_unique<LoopPartitions>(host->loop(i), engine, share, &failed_));
    metrics_.add_loop(loops_.back()->usage());
  }
}

HotStorage::~HotStorage() = default;

Async<> HotStorage::stop(Loop* home) {
  std::vector<Async<>> parts;
  parts.reserve(loops_.size());
  for (const auto& loop : loops_) parts.push_back(loop->stop(home));
  co_await when_all(std::move(parts));
}

Object* HotStorage::query(const char* interface_id) noexcept {
  Object* own = Implements::query(interface_id);
  return own ? own : engine_->query(interface_id);
}

HotPartition* HotStorage::find(uint32_t partition) {
  return loops_[loop_of_(partition)]->find(partition);
}

Status HotStorage::open_partition(uint32_t partition, PartitionState* state) noexcept {
  const HotPartition* used = loops_[loop_of_(partition)]->find_from_any_thread(partition);
  return used ? used->open_partition(state) : engine_->open_partition(partition, state);
}

Status HotStorage::try_write(const WriteBatch* batch) noexcept {
  if (batch->partition == kControlGroup) return engine_->try_write(batch);
  LoopPartitions& loop = *loops_[loop_of_(batch->partition)];
  const Status status = loop.find(batch->partition)->try_write(*batch);
  loop.schedule_write_back();
  return status;
}

void HotStorage::submit_write(Loop* loop, const WriteBatch* batch, Completion* done) noexcept {
  if (batch->partition == kControlGroup) return engine_->submit_write(loop, batch, done);
  find(batch->partition)->submit_write(batch, done);
}

Status HotStorage::try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept {
  if (partition == kControlGroup) return engine_->try_get(partition, key, sink);
  return find(partition)->try_get(key, sink);
}

void HotStorage::submit_get(Loop* loop, uint32_t partition, ByteView key,
                            ValueDone* done) noexcept {
  if (partition == kControlGroup) return engine_->submit_get(loop, partition, key, done);
  find(partition)->submit_get(key, done);
}

void HotStorage::submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept {
  if (request->partition == kControlGroup) return engine_->submit_scan(loop, request, done);
  find(request->partition)->submit_scan(request, done);
}

Status HotStorage::open_view(uint32_t partition, StorageView** out) noexcept {
  if (partition == kControlGroup) return engine_->open_view(partition, out);
  return find(partition)->open_view(out);
}

Status HotStorage::begin_import(uint32_t partition, uint64_t applied_index, uint64_t applied_term,
                                ByteView label, StorageImport** out) noexcept {
  if (partition == kControlGroup) {
    return engine_->begin_import(partition, applied_index, applied_term, label, out);
  }
  return find(partition)->begin_import(applied_index, applied_term, label, out);
}

void HotStorage::submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept {
  if (partition == kControlGroup || loop->index() != loop_of_(partition)) {
    return engine_->submit_drop(loop, partition, done);
  }
  find(partition)->submit_drop(done);
}

// The engine knows no position of a pending write, so the log keeps their entries.
uint64_t HotStorage::durable_index(uint32_t partition) noexcept {
  return engine_->durable_index(partition);
}

void HotStorage::submit_flush(Loop* loop, Completion* done) noexcept {
  loops_[loop->index()]->scope()->spawn(flush(loop, done));
}

// Also flushes after an error, which may make room and lets the other partitions' logs shrink.
Async<> HotStorage::flush(Loop* home, Completion* done) {
  std::vector<Status> results(loops_.size(), ok_status());
  std::vector<Async<>> parts;
  for (size_t i = 0; i < loops_.size(); ++i) {
    const auto write = [this, i, &results] { return loops_[i]->write_back_now(&results[i]); };
    parts.push_back(in_scope(home, loops_[i]->scope(), write));
  }
  co_await when_all(std::move(parts));
  Status written = ok_status();
  for (const Status& result : results) {
    if (!result.ok()) written = result;
  }
  const auto flushed = [done, written](Status status) {
    done->complete(status.ok() ? written : status);
  };
  engine_->submit_flush(home, completion(flushed));
}

}  // namespace grey::kv
