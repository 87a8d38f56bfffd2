// The memory engine for the tests of this plugin, with faults that the test asks for.
#ifndef GREY_SERVICE_KV_STORAGE_FIXTURE_H_
#define GREY_SERVICE_KV_STORAGE_FIXTURE_H_

#include <algorithm>
#include <set>
#include <vector>

#include "memory_storage.h"
#include "testing/testing.h"

namespace grey::kv {

// A scan of everything there is.
struct AllItems final : ScanDone {
  using Content = std::vector<std::pair<std::string, std::string>>;  // engine keys and values

  void page(Status, const ScanItem* found, uint32_t count, bool) noexcept override {
    for (uint32_t i = 0; i < count; ++i) {
      items.emplace_back(string_of(found[i].key), string_of(found[i].value));
    }
    done = true;
  }
  Content items;
  bool done = false;
};

inline ScanRequest everything(uint32_t partition) {
  ScanRequest request{};
  request.struct_size = sizeof(request);
  request.partition = partition;
  request.max_items = 1 << 20;
  request.max_bytes = 1 << 30;
  return request;
}

struct FaultyStorage final : testkit::Service<Storage> {
  void limits(StorageLimits* out) noexcept override {
    real->limits(out);
    out->longest_key = std::min(out->longest_key, longest_key);
  }
  Status open_partition(uint32_t partition, PartitionState* state) noexcept override {
    if (damaged.count(partition) != 0) return make_status(StatusCode::corruption);
    return real->open_partition(partition, state);
  }
  Status try_write(const WriteBatch* batch) noexcept override {
    ++writes;
    if (!write_faults.empty()) {
      const Status status = make_status(write_faults.back());
      write_faults.pop_back();
      return status;
    }
    return real->try_write(batch);
  }
  void submit_write(Loop* loop, const WriteBatch* batch, Completion* done) noexcept override {
    ++submitted_writes;
    real->submit_write(loop, batch, done);
  }
  Status try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept override {
    ++gets;
    if (gets_block) return make_status(StatusCode::would_block);
    return real->try_get(partition, key, sink);
  }
  void submit_get(Loop* loop, uint32_t partition, ByteView key, ValueDone* done) noexcept override {
    if (holds_gets) {
      held_gets.emplace_back([=, this] { real->submit_get(loop, partition, key, done); });
      return;
    }
    if (refused_reads > 0) {
      --refused_reads;
      post(loop, [done] { done->got(make_status(StatusCode::busy), {nullptr, 0}); });
      return;
    }
    real->submit_get(loop, partition, key, done);
  }
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override {
    if (refused_reads > 0) {
      --refused_reads;
      post(loop, [done] { done->page(make_status(StatusCode::busy), nullptr, 0, false); });
      return;
    }
    // Counts what the engine hands out.
    struct Counted final : ScanDone {
      void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
        for (uint32_t i = 0; i < count; ++i) *bytes += items[i].key.size + items[i].value.size;
        ScanDone* to = done;
        delete this;
        to->page(status, items, count, more);
      }
      uint64_t* bytes;
      ScanDone* done;
    };
    auto* counted = new Counted;
    counted->bytes = &scanned_bytes;
    counted->done = done;
    real->submit_scan(loop, request, counted);
  }
  Status open_view(uint32_t partition, StorageView** out) noexcept override {
    if (refused_views > 0) {
      --refused_views;
      return make_status(StatusCode::busy);
    }
    return real->open_view(partition, out);
  }
  Status begin_import(uint32_t partition, uint64_t index, uint64_t term, ByteView label,
                      StorageImport** out) noexcept override {
    return real->begin_import(partition, index, term, label, out);
  }
  ByteView import_label(uint32_t partition) noexcept override {
    return real->import_label(partition);
  }
  void submit_flush(Loop* loop, Completion* done) noexcept override {
    ++flushes;
    if (!refuses_flushes) return real->submit_flush(loop, done);
    post(loop, [done] { done->complete(make_status(StatusCode::no_space)); });
  }
  uint64_t durable_index(uint32_t partition) noexcept override {
    return real->durable_index(partition);
  }
  void submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept override {
    real->submit_drop(loop, partition, done);
  }
  void statistics(StorageStatistics* out) noexcept override { real->statistics(out); }
  void submit_verify(Loop* loop, ErrorText* error, Completion* done) noexcept override {
    if (!fails_verify) return real->submit_verify(loop, error, done);
    post(loop, [done] { done->complete(make_status(StatusCode::corruption)); });
  }

  Ref<Storage> real;
  std::vector<StatusCode> write_faults;
  std::set<uint32_t> damaged;  // partitions that do not open
  uint64_t longest_key = UINT64_MAX;
  bool fails_verify = false;
  bool gets_block = false;
  bool holds_gets = false;  // submit_get() then leaves its work in held_gets
  std::vector<std::function<void()>> held_gets;
  int refused_reads = 0;  // so many of the next submit_get and submit_scan are answered `busy`
  int refused_views = 0;  // the same for open_view
  bool refuses_flushes = false;
  int flushes = 0;
  int writes = 0;  // tried
  int submitted_writes = 0;
  int gets = 0;
  uint64_t scanned_bytes = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_STORAGE_FIXTURE_H_
