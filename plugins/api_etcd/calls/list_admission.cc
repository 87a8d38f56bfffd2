#include "calls/list_admission.h"

#include <utility>

#include "grey/glue/bytes.h"

namespace grey::etcd {

uint64_t ListAdmission::fingerprint(std::string_view keyspace, const KvVersionedOperation& range) {
  constexpr uint64_t kFnvPrime = 0x100000001b3;
  const std::hash<std::string_view> hash;
  uint64_t result = 0;
  for (const uint64_t field : std::initializer_list<uint64_t>{
           hash(keyspace), hash(text_of(range.key)), hash(text_of(range.end)), range.limit,
           range.flags, static_cast<uint64_t>(range.field),
           static_cast<uint64_t>(range.min_mod_revision),
           static_cast<uint64_t>(range.max_mod_revision),
           static_cast<uint64_t>(range.min_create_revision),
           static_cast<uint64_t>(range.max_create_revision)}) {
    result = (result ^ field) * kFnvPrime;
  }
  return result;
}

ListSize ListAdmission::size_of(uint64_t range) const {
  const auto found = ranges_.find(range);
  return found == ranges_.end() ? ListSize::unknown : found->second.size;
}

bool ListAdmission::try_probe(uint64_t range, std::function<void()> recorded) {
  constexpr size_t kMaxWaiting = 4096;
  Range& entry = entry_of(range);
  if (entry.probes < kMaxProbes) {
    ++entry.probes;
    return true;
  }
  if (entry.waiting.size() == kMaxWaiting) return true;
  entry.waiting.push_back(std::move(recorded));
  return false;
}

void ListAdmission::record(uint64_t range, ListSize size) {
  Range& entry = entry_of(range);
  entry.size = size;
  for (const auto& recorded : std::exchange(entry.waiting, {})) recorded();
}

// Long lists are the last to be forgotten, because they cost the most to recognize.
ListAdmission::Range& ListAdmission::entry_of(uint64_t range) {
  constexpr size_t kMaxRanges = 8192;
  if (ranges_.size() >= kMaxRanges) {
    std::erase_if(ranges_, [](const auto& each) {
      return each.second.size != ListSize::many_parts && each.second.waiting.empty();
    });
    if (ranges_.size() > kMaxRanges / 2) ranges_.clear();
  }
  return ranges_[range];
}

}  // namespace grey::etcd
