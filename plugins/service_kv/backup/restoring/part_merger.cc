#include "backup/restoring/part_merger.h"

#include <algorithm>
#include <deque>
#include <string>

#include "grey/glue/bytes.h"
#include "grey/glue/crc32c.h"

namespace grey::kv {

// The items of one source, in order.
class PartMerger::Cursor {
 public:
  Cursor(OfflineInput* input, const Source* source, const std::function<void()>* part_read)
      : input_(input), source_(source), part_read_(part_read) {}

  bool has_item() const { return next_item_ != 0; }
  const backup::Item& item() const { return part_.items[next_item_ - 1]; }

  // Moves to the first or next item.
  Status advance() {
    while (next_item_ == part_.items.size()) {
      next_item_ = 0;
      if (next_part_ == source_->parts.size()) return ok_status();
      if (const Status status = read(source_->parts[next_part_++]); !status.ok()) return status;
    }
    ++next_item_;
    return ok_status();
  }

 private:
  Status read(const Place& place) {
    std::vector<uint8_t> bytes(place.size);
    const Status status = input_->read_at(place.offset, bytes.data(), bytes.size());
    if (!status.ok()) return status;
    (*part_read_)();
    const ByteView packed{bytes.data(), bytes.size()};
    if (crc32c(packed) == place.checksum && backup::unpack_part(packed, &part_)) return status;
    return make_status(StatusCode::corruption, "the snapshot changed during the restore");
  }

  OfflineInput* const input_;
  const Source* const source_;
  const std::function<void()>* const part_read_;
  backup::Part part_;
  size_t next_part_ = 0;
  size_t next_item_ = 0;
};

void PartMerger::note_part(uint64_t offset, ByteView packed, const backup::Part& part) {
  Source& source = sources_[part.shard];
  source.parts.push_back({offset, static_cast<uint32_t>(packed.size), crc32c(packed)});
  for (const backup::Item& item : part.items) {
    const uint32_t slot = slot_of(item.key);
    source.lowest_slot = std::min(source.lowest_slot, slot);
    source.highest_slot = std::max(source.highest_slot, slot);
  }
}

std::vector<PartMerger::Pass> PartMerger::plan(const std::vector<bool>& wanted,
                                               uint32_t at_once) const {
  const auto shards = static_cast<uint32_t>(wanted.size());
  std::vector<std::vector<const Source*>> needed(shards);
  for (const auto& [number, source] : sources_) {
    if (source.lowest_slot > source.highest_slot) continue;
    const uint32_t last = source.highest_slot * shards / kSlots;
    for (uint32_t shard = source.lowest_slot * shards / kSlots; shard <= last; ++shard) {
      needed[shard].push_back(&source);
    }
  }
  std::vector<Pass> passes;
  for (uint32_t shard = 0; shard < shards; ++shard) {
    if (!wanted[shard] || needed[shard].empty()) continue;
    const auto is_in_last_pass = [&passes](const Source* source) {
      return std::ranges::count(passes.back().sources, source) != 0;
    };
    if (passes.empty() || shard >= passes.back().first_shard + at_once ||
        !std::ranges::all_of(needed[shard], is_in_last_pass)) {
      passes.push_back({shard, shard, needed[shard]});
    }
    passes.back().end_shard = shard + 1;
  }
  return passes;
}

Status PartMerger::merge_sources(std::span<const Source* const> sources,
                                 const std::function<Status(const backup::Item&)>& take,
                                 const std::function<void()>& part_read) {
  const auto is_later = [](const Cursor* a, const Cursor* b) {
    return text_of(a->item().key) > text_of(b->item().key);
  };
  std::deque<Cursor> cursors;
  std::vector<Cursor*> heap;
  for (const Source* source : sources) {
    Cursor& cursor = cursors.emplace_back(input_, source, &part_read);
    if (const Status status = cursor.advance(); !status.ok()) return status;
    if (cursor.has_item()) heap.push_back(&cursor);
  }
  std::make_heap(heap.begin(), heap.end(), is_later);
  while (!heap.empty()) {
    std::pop_heap(heap.begin(), heap.end(), is_later);
    Status status = take(heap.back()->item());
    if (status.ok()) status = heap.back()->advance();
    if (!status.ok()) return status;
    if (heap.back()->has_item()) {
      std::push_heap(heap.begin(), heap.end(), is_later);
    } else {
      heap.pop_back();
    }
  }
  return ok_status();
}

Status PartMerger::merge(const std::vector<bool>& wanted, uint32_t at_once, MergedItems* out) {
  const std::vector<Pass> passes = plan(wanted, at_once);
  uint64_t all_parts = 0;
  for (const Pass& pass : passes) {
    for (const Source* source : pass.sources) all_parts += source->parts.size();
  }
  uint64_t read_parts = 0;
  const std::function<void()> part_read = [&] {
    out->progress(static_cast<double>(++read_parts) / static_cast<double>(all_parts));
  };
  for (const Pass& pass : passes) {
    const auto take = [&](const backup::Item& item) {
      const uint32_t shard = shard_of(item.key, static_cast<uint32_t>(wanted.size()));
      const bool is_taken = shard >= pass.first_shard && shard < pass.end_shard && wanted[shard];
      return is_taken ? out->add(shard, item) : ok_status();
    };
    for (std::span<const Source* const> rest = pass.sources; !rest.empty();) {
      const size_t count = std::min(rest.size(), kMaxSources);
      const Status status = merge_sources(rest.first(count), take, part_read);
      if (!status.ok()) return status;
      rest = rest.subspan(count);
    }
    if (const Status status = out->end_shards(); !status.ok()) return status;
  }
  return ok_status();
}

}  // namespace grey::kv
