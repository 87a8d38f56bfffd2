#include "chain/latest_changes.h"

#include <cstring>
#include <utility>

#include "chain/byte_views.h"

namespace greyctl {
namespace {

constexpr size_t kSortedValueBytes = 1024;

// Starts a sorted record's value. The key's value follows if it is small.
struct ChangeHead {
  uint64_t revision;
  uint64_t ttl_ms;
  uint64_t value_size;
  uint64_t large_value_offset;
};

template <typename Fields>
std::string with_head(const Fields& head, std::string_view rest) {
  return std::string(reinterpret_cast<const char*>(&head), sizeof(head)).append(rest);
}

template <typename Fields>
Fields take_head(std::string_view* bytes) {
  Fields head{};
  std::memcpy(&head, bytes->data(), sizeof(head));
  bytes->remove_prefix(sizeof(head));
  return head;
}

}  // namespace

LatestChanges::Cursor::Cursor(RecordSource records, std::shared_ptr<Scratch> large_values)
    : records_(std::move(records)), large_values_(std::move(large_values)) {
  if (records_) pop();
}

void LatestChanges::Cursor::pop() {
  current_ = records_->next();
}

std::optional<std::string_view> LatestChanges::Cursor::key() const {
  return current_ ? std::optional(current_->key) : std::nullopt;
}

grey::backup::Item LatestChanges::Cursor::item(std::string* buffer) const {
  if (!current_) return {};
  std::string_view value = current_->value;
  const auto head = take_head<ChangeHead>(&value);
  if (head.value_size > kSortedValueBytes) {
    buffer->resize(head.value_size);
    large_values_->read(head.large_value_offset, head.value_size, buffer->data());
    value = *buffer;
  }
  return {to_view(current_->key), to_view(value), head.revision, head.ttl_ms};
}

LatestChanges::LatestChanges(const ScratchFactory& make_scratch, size_t memory_bytes)
    : make_scratch_(make_scratch),
      memory_bytes_(memory_bytes),
      sort_(std::make_unique<ExternalSort>(make_scratch, memory_bytes)) {}

void LatestChanges::add(uint32_t shard, const grey::backup::Item& item) {
  std::string_view value = to_text(item.value);
  ChangeHead head{item.revision, item.ttl_ms, value.size(), 0};
  if (value.size() > kSortedValueBytes) {
    if (!large_values_) large_values_ = make_scratch_();
    head.large_value_offset = large_values_->size();
    large_values_->append(std::exchange(value, {}));
  }
  // The shard only groups the keys, so its byte order does not matter.
  sort_->add(with_head(shard, to_text(item.key)), with_head(head, value));
}

void LatestChanges::regroup(const std::function<uint32_t(std::string_view)>& shard_of) {
  const RecordSource records = sort_->finish();
  sort_ = std::make_unique<ExternalSort>(make_scratch_, memory_bytes_);
  while (const std::optional<SortRecord> record = records->next()) {
    const std::string_view key = record->key.substr(sizeof(uint32_t));
    sort_->add(with_head(shard_of(key), key), record->value);
  }
}

void LatestChanges::finish() {
  const RecordSource records = sort_->finish();
  std::string key;
  std::string value;
  for (std::optional<SortRecord> record = records->next(); record;) {
    key = record->key;
    for (; record && record->key == key; record = records->next()) value = record->value;
    if (!sorted_) sorted_ = make_scratch_();
    std::string_view user_key = key;
    const auto shard = take_head<uint32_t>(&user_key);
    ScratchRange& range = shards_.try_emplace(shard, ScratchRange{sorted_->size()}).first->second;
    append_record({user_key, value}, sorted_.get());
    range.end = sorted_->size();
  }
}

LatestChanges::Cursor LatestChanges::read(uint32_t shard) const {
  const auto found = shards_.find(shard);
  return {found == shards_.end() ? nullptr : read_records(sorted_, found->second), large_values_};
}

}  // namespace greyctl
