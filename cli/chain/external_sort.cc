#include "chain/external_sort.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <span>
#include <utility>

namespace greyctl {
namespace {

constexpr size_t kMaxMergedRuns = 256;
constexpr size_t kRunReadBytes = 64 << 10;

using RecordSizes = std::array<uint32_t, 2>;  // of the key and the value, which follow

std::string encoded_sizes(const SortRecord& record) {
  const RecordSizes sizes{static_cast<uint32_t>(record.key.size()),
                          static_cast<uint32_t>(record.value.size())};
  std::string bytes(sizeof(sizes), '\0');
  std::memcpy(bytes.data(), sizes.data(), sizeof(sizes));
  return bytes;
}

RecordSizes sizes_at(const char* bytes) {
  RecordSizes sizes{};
  std::memcpy(sizes.data(), bytes, sizeof(sizes));
  return sizes;
}

SortRecord record_at(const char* bytes) {
  const auto [key_size, value_size] = sizes_at(bytes);
  const char* key = bytes + sizeof(RecordSizes);
  return {{key, key_size}, {key + key_size, value_size}};
}

class BufferReader final : public RecordReader {
 public:
  BufferReader(std::string buffer, std::vector<size_t> offsets)
      : buffer_(std::move(buffer)), offsets_(std::move(offsets)) {
    std::ranges::sort(offsets_, [this](size_t left, size_t right) {
      const int order = record_at(&buffer_[left]).key.compare(record_at(&buffer_[right]).key);
      return order != 0 ? order < 0 : left < right;
    });
  }

  std::optional<SortRecord> next() override {
    if (next_ == offsets_.size()) return std::nullopt;
    return record_at(&buffer_[offsets_[next_++]]);
  }

 private:
  const std::string buffer_;
  std::vector<size_t> offsets_;
  size_t next_ = 0;
};

class RangeReader final : public RecordReader {
 public:
  RangeReader(std::shared_ptr<Scratch> scratch, ScratchRange range)
      : scratch_(std::move(scratch)), unread_(range) {}

  std::optional<SortRecord> next() override {
    if (at_ == buffer_.size() && unread_.begin == unread_.end) return std::nullopt;
    require(sizeof(RecordSizes));
    const auto [key_size, value_size] = sizes_at(&buffer_[at_]);
    const size_t size = sizeof(RecordSizes) + key_size + value_size;
    require(size);
    return record_at(&buffer_[std::exchange(at_, at_ + size)]);
  }

 private:
  void require(size_t bytes) {
    if (buffer_.size() - at_ >= bytes) return;
    buffer_.erase(0, std::exchange(at_, 0));
    const size_t held = buffer_.size();
    const size_t size =
        std::min(std::max(bytes, kRunReadBytes) - held, unread_.end - unread_.begin);
    buffer_.resize(held + size);
    scratch_->read(unread_.begin, size, &buffer_[held]);
    unread_.begin += size;
  }

  const std::shared_ptr<Scratch> scratch_;
  ScratchRange unread_;
  std::string buffer_;
  size_t at_ = 0;
};

class MergingReader final : public RecordReader {
 public:
  MergingReader(const std::shared_ptr<Scratch>& scratch, std::span<const ScratchRange> runs) {
    for (const ScratchRange& run : runs) {
      runs_.push_back(read_records(scratch, run));
      advance(runs_.size() - 1);
    }
  }

  std::optional<SortRecord> next() override {
    if (returned_run_) advance(*returned_run_);
    returned_run_.reset();
    if (heads_.empty()) return std::nullopt;
    std::ranges::pop_heap(heads_, comes_later);
    const Head head = heads_.back();
    heads_.pop_back();
    returned_run_ = head.run;
    return head.record;
  }

 private:
  struct Head {
    SortRecord record;
    size_t run;
  };

  static bool comes_later(const Head& left, const Head& right) {
    const int order = left.record.key.compare(right.record.key);
    return order != 0 ? order > 0 : left.run > right.run;
  }

  void advance(size_t run) {
    const std::optional<SortRecord> record = runs_[run]->next();
    if (!record) return;
    heads_.push_back({*record, run});
    std::ranges::push_heap(heads_, comes_later);
  }

  std::vector<RecordSource> runs_;
  std::vector<Head> heads_;
  std::optional<size_t> returned_run_;  // its record is still in use
};

ScratchRange append_run(RecordReader& records, Scratch* out) {
  const uint64_t begin = out->size();
  while (const std::optional<SortRecord> record = records.next()) append_record(*record, out);
  return {begin, out->size()};
}

}  // namespace

void append_record(const SortRecord& record, Scratch* out) {
  out->append(encoded_sizes(record));
  out->append(record.key);
  out->append(record.value);
}

RecordSource read_records(std::shared_ptr<Scratch> scratch, ScratchRange range) {
  return std::make_unique<RangeReader>(std::move(scratch), range);
}

ExternalSort::ExternalSort(ScratchFactory make_scratch, size_t memory_bytes)
    : make_scratch_(std::move(make_scratch)), memory_bytes_(memory_bytes) {}

void ExternalSort::add(std::string_view key, std::string_view value) {
  const size_t size = sizeof(RecordSizes) + key.size() + value.size();
  const size_t held = buffer_.size() + offsets_.size() * sizeof(size_t);
  if (!offsets_.empty() && held + size > memory_bytes_) spill();
  offsets_.push_back(buffer_.size());
  buffer_.append(encoded_sizes({key, value})).append(key).append(value);
}

RecordSource ExternalSort::sorted_buffer() {
  return std::make_unique<BufferReader>(std::exchange(buffer_, {}), std::exchange(offsets_, {}));
}

void ExternalSort::spill() {
  if (!scratch_) scratch_ = make_scratch_();
  runs_.push_back(append_run(*sorted_buffer(), scratch_.get()));
}

RecordSource ExternalSort::finish() {
  if (runs_.empty()) return sorted_buffer();
  RecordSource records = read();
  scratch_.reset();
  return records;
}

RecordSource ExternalSort::read() {
  if (runs_.empty()) return std::make_unique<BufferReader>(buffer_, offsets_);
  if (!offsets_.empty()) spill();
  while (runs_.size() > kMaxMergedRuns) {
    const std::shared_ptr<Scratch> source = std::exchange(scratch_, make_scratch_());
    const std::vector<ScratchRange> runs = std::exchange(runs_, {});
    for (size_t first = 0; first < runs.size(); first += kMaxMergedRuns) {
      const size_t count = std::min(kMaxMergedRuns, runs.size() - first);
      MergingReader group(source, std::span(runs).subspan(first, count));
      runs_.push_back(append_run(group, scratch_.get()));
    }
  }
  return std::make_unique<MergingReader>(scratch_, runs_);
}

}  // namespace greyctl
