#include "values/string_value.h"

#include <algorithm>
#include <cstring>

#include "optimistic/overlay.h"

namespace grey::resp {

IndexRange clamp_range(int64_t first, int64_t last, uint64_t size) {
  const auto count = static_cast<int64_t>(size);
  const auto resolve = [count](int64_t index) {
    return index < 0 ? std::max<int64_t>(index + count, 0) : index;
  };
  const int64_t from = resolve(first);
  const int64_t to = std::min(resolve(last), count - 1);
  if (from > to) return {};
  return {static_cast<uint64_t>(from), static_cast<uint64_t>(to) + 1};
}

std::optional<Buffer> editable_value(Overlay* overlay, const Buffer& key, uint64_t size) {
  Buffer value = overlay->get(key).value_or(KeyValue{}).bytes;
  size = std::max(size, value.size());
  if (size > overlay->max_value_bytes()) return std::nullopt;
  if (size == value.size() && overlay->is_editable(key)) return value;
  if (!overlay->charge_work(size)) return std::nullopt;
  Buffer copy = Buffer::allocate(size);
  if (!value.empty()) std::memcpy(copy.mutable_data(), value.data(), value.size());
  std::memset(copy.mutable_data() + value.size(), 0, copy.size() - value.size());
  return copy;
}

}  // namespace grey::resp
