#include "import/sorted_records.h"

#include <cstring>
#include <utility>

namespace greyctl {
namespace {

constexpr size_t kRecordSortBytes = 32 << 20;
constexpr size_t kLargestSortedValue = 16 << 10;

// Precedes a record's position, and its value if that is small.
struct StagedRecordHead {
  uint64_t ttl_ms = 0;
  uint64_t position_bytes = 0;
  uint64_t value_bytes = 0;
  uint64_t large_value_offset = 0;
};

}  // namespace

SortedRecords::SortedRecords(const ScratchFactory& make_scratch)
    : make_scratch_(make_scratch), sort_(make_scratch, kRecordSortBytes) {}

void SortedRecords::add(const ImportRecord& record) {
  StagedRecordHead head{record.ttl_ms, record.position.size(), record.value.size()};
  const bool is_large = head.value_bytes > kLargestSortedValue;
  if (is_large) {
    if (!large_values_) large_values_ = make_scratch_();
    head.large_value_offset = large_values_->size();
    large_values_->append(record.value);
  }
  std::string fields(reinterpret_cast<const char*>(&head), sizeof head);
  fields += record.position;
  if (!is_large) fields += record.value;
  sort_.add(record.key, fields);
}

void SortedRecords::for_each(const RecordSink& sink) {
  const RecordSource sorted = sort_.read();
  for (auto next = sorted->next(); next;) {
    std::string key(next->key);
    std::string fields;
    for (; next && next->key == key; next = sorted->next()) fields = next->value;
    sink(decode(std::move(key), fields));
  }
}

ImportRecord SortedRecords::decode(std::string key, std::string_view fields) {
  StagedRecordHead head;
  std::memcpy(&head, fields.data(), sizeof head);
  ImportRecord record;
  record.key = std::move(key);
  record.ttl_ms = head.ttl_ms;
  record.position = fields.substr(sizeof head, head.position_bytes);
  if (head.value_bytes > kLargestSortedValue) {
    record.value.resize(head.value_bytes);
    large_values_->read(head.large_value_offset, head.value_bytes, record.value.data());
  } else {
    record.value = fields.substr(sizeof head + head.position_bytes);
  }
  return record;
}

}  // namespace greyctl
