#include "chain/latest_changes.h"

#include <utility>

#include "grey/glue/wire.h"

namespace greyctl {
namespace {

constexpr size_t kSortedValueBytes = 1024;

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
  const SortRecord record = current_.value_or(SortRecord{});
  grey::WireReader fields(grey::view_of(record.value));
  grey::backup::Item item{.key = grey::view_of(record.key)};
  item.revision = fields.number<uint64_t>();
  item.ttl_ms = fields.number<uint64_t>();
  const auto size = fields.number<uint32_t>();
  if (size <= kSortedValueBytes) {
    item.value = fields.raw(size);
    return item;
  }
  buffer->resize(size);
  large_values_->read(fields.number<uint64_t>(), size, buffer->data());
  item.value = grey::view_of(*buffer);
  return item;
}

LatestChanges::LatestChanges(const ScratchFactory& make_scratch, size_t memory_bytes)
    : make_scratch_(make_scratch), sort_(make_scratch, memory_bytes) {}

void LatestChanges::add(uint32_t shard, const grey::backup::Item& item) {
  std::string key;
  grey::WireWriter(&key).number(shard);  // only groups the keys, so its byte order does not matter
  key.append(grey::text_of(item.key));
  std::string value;
  grey::WireWriter fields(&value);
  fields.number(item.revision);
  fields.number(item.ttl_ms);
  fields.number(static_cast<uint32_t>(item.value.size));
  if (item.value.size <= kSortedValueBytes) {
    fields.raw(item.value);
  } else {
    if (!large_values_) large_values_ = make_scratch_();
    fields.number(large_values_->size());
    large_values_->append(grey::text_of(item.value));
  }
  sort_.add(key, value);
}

void LatestChanges::finish() {
  const RecordSource records = sort_.finish();
  std::string key;
  std::string value;
  for (std::optional<SortRecord> record = records->next(); record;) {
    key = record->key;
    for (; record && record->key == key; record = records->next()) value = record->value;
    if (!sorted_) sorted_ = make_scratch_();
    grey::WireReader fields(grey::view_of(key));
    const auto shard = fields.number<uint32_t>();
    ScratchRange& range = shards_.try_emplace(shard, ScratchRange{sorted_->size()}).first->second;
    append_record({grey::text_of(fields.rest()), value}, sorted_.get());
    range.end = sorted_->size();
  }
}

LatestChanges::Cursor LatestChanges::read(uint32_t shard) const {
  const auto found = shards_.find(shard);
  return {found == shards_.end() ? nullptr : read_records(sorted_, found->second), large_values_};
}

}  // namespace greyctl
