#include "import/sorted_records.h"

#include <utility>

#include "grey/glue/wire.h"

namespace greyctl {
namespace {

constexpr size_t kRecordSortBytes = 64 << 20;
constexpr size_t kLargestSortedValue = 16 << 10;

}  // namespace

SortedRecords::SortedRecords(const ScratchFactory& make_scratch)
    : make_scratch_(make_scratch), sort_(make_scratch, kRecordSortBytes) {}

void SortedRecords::add(const ImportRecord& record) {
  std::string fields;
  grey::WireWriter writer(&fields);
  writer.number(record.ttl_ms);
  writer.text(record.position);
  writer.number(static_cast<uint32_t>(record.value.size()));
  if (record.value.size() <= kLargestSortedValue) {
    fields += record.value;
  } else {
    if (!large_values_) large_values_ = make_scratch_();
    writer.number(large_values_->size());
    large_values_->append(record.value);
  }
  sort_.add(record.key, fields);
}

void SortedRecords::drain(const RecordSink& sink) {
  const RecordSource sorted = sort_.finish();
  for (auto next = sorted->next(); next;) {
    std::string key(next->key);
    std::string fields;
    for (; next && next->key == key; next = sorted->next()) fields = next->value;
    sink(decode(std::move(key), fields));
  }
}

ImportRecord SortedRecords::decode(std::string key, std::string_view fields) {
  grey::WireReader reader(grey::view_of(fields));
  ImportRecord record;
  record.key = std::move(key);
  record.ttl_ms = reader.number<uint64_t>();
  record.position = reader.text();
  const auto size = reader.number<uint32_t>();
  if (size <= kLargestSortedValue) {
    record.value = grey::text_of(reader.rest());
  } else {
    record.value.resize(size);
    large_values_->read(reader.number<uint64_t>(), size, record.value.data());
  }
  return record;
}

}  // namespace greyctl
