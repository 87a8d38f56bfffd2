// What storage engines with blocking calls share: numbers in keys, limits, and pages and values
// that a worker finds and a loop is told. Compiled into the plugin; nothing here crosses the
// border.
#ifndef GREY_GLUE_ENGINE_H_
#define GREY_GLUE_ENGINE_H_

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/storage.h"

namespace grey {

// For keys: their order is that of the numbers.
inline void append_big_endian(std::string& out, uint64_t value, int bytes) {
  for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) {
    out.push_back(static_cast<char>(value >> shift));
  }
}

inline bool fits(const StorageLimits& limits, ByteView key, ByteView value) {
  return key.size <= limits.longest_key && value.size <= limits.longest_value;
}
// Of what is erased nothing has to be stored.
inline bool fits(const StorageLimits& limits, const WriteBatch& batch) {
  return std::all_of(batch.ops, batch.ops + batch.op_count, [&](const WriteOp& op) {
    return op.kind != WriteKind::put || fits(limits, op.key, op.value);
  });
}
inline bool fits(const StorageLimits& limits, const ScanItem* items, uint32_t count) {
  return std::all_of(items, items + count,
                     [&](const ScanItem& item) { return fits(limits, item.key, item.value); });
}
inline Status too_large() {
  return make_status(StatusCode::too_large, "key or value exceeds the engine's size limit");
}

// Runs `work`, which gives a status, on a worker, and tells `done` on `loop`; `busy` where the
// workers' queue is full.
template <typename Work>
void run_on_worker(Workers* workers, Loop* loop, Completion* done, Work work) {
  auto task = [loop, done, work = std::move(work)]() mutable {
    const Status status = work();
    post(loop, [done, status] { done->complete(status); });
  };
  if (submit(workers, std::move(task))) return;
  post(loop, [done] { done->complete(make_status(StatusCode::busy, "the worker queue is full")); });
}

// A page of a scan while it is filled. Its bytes are copies in one arena: an iterator's do not
// survive its next step.
class ScanPage {
 public:
  Status status = ok_status();
  bool more = false;

  // Appends as much of the item as the request wants. False when the page is full: the item is not
  // part of it, and there is more.
  bool take(const ScanRequest& request, ByteView key, ByteView value) {
    if (request.keys_only) value.size = 0;
    if (request.value_head != 0) value.size = std::min<uint64_t>(value.size, request.value_head);
    const bool full = extents_.size() >= request.max_items ||
                      arena_.size() + key.size + value.size > request.max_bytes;
    if (full && !extents_.empty()) {
      more = true;
      return false;
    }
    extents_.push_back({arena_.size(), key.size, value.size});
    arena_.append(text_of(key));
    arena_.append(text_of(value));
    return true;
  }
  void reserve(uint64_t bytes) { arena_.reserve(bytes); }

  bool empty() const { return extents_.empty(); }
  uint64_t bytes() const { return arena_.size(); }
  std::string_view last_key() const {
    return std::string_view(arena_).substr(extents_.back().offset, extents_.back().key_size);
  }

  void deliver(ScanDone* done) const {
    std::vector<ScanItem> items;
    items.reserve(extents_.size());
    const auto* base = reinterpret_cast<const uint8_t*>(arena_.data());
    for (const Extent& extent : extents_) {
      const uint8_t* key = base + extent.offset;
      items.push_back({{key, extent.key_size}, {key + extent.key_size, extent.value_size}});
    }
    done->page(status, items.data(), static_cast<uint32_t>(items.size()), more);
  }

 private:
  struct Extent {
    uint64_t offset, key_size, value_size;
  };
  std::string arena_;
  std::vector<Extent> extents_;
};

// Fills a page by `work` on a worker, and tells `done` on `loop`.
template <typename Work>
void scan_on_worker(Workers* workers, Loop* loop, ScanDone* done, Work work) {
  auto task = [loop, done, work = std::move(work)]() mutable {
    ScanPage page = [&] {
      // What it holds of the engine ends before anybody may close that.
      Work once = std::move(work);
      return once();
    }();
    post(loop, [done, page = std::move(page)] { page.deliver(done); });
  };
  if (submit(workers, std::move(task))) return;
  post(loop, [done] {
    done->page(make_status(StatusCode::busy, "the worker queue is full"), nullptr, 0, false);
  });
}

// Gets a value by `work`, which is given a sink, on a worker, and tells `done` on `loop`.
template <typename Work>
void get_on_worker(Workers* workers, Loop* loop, ValueDone* done, Work work) {
  struct Sink final : ValueSink {
    void value(ByteView bytes) noexcept override { copy = Buffer::copy_of(bytes); }
    Buffer copy;
  };
  auto task = [loop, done, work = std::move(work)]() mutable {
    Sink sink;
    const Status status = work(&sink);
    post(loop, [done, status, value = std::move(sink.copy)] { done->got(status, value.view()); });
  };
  if (submit(workers, std::move(task))) return;
  post(loop, [done] {
    done->got(make_status(StatusCode::busy, "the worker queue is full"), {nullptr, 0});
  });
}

}  // namespace grey

#endif  // GREY_GLUE_ENGINE_H_
