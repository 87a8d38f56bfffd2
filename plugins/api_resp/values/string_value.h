// Indexing and growing of values, shared by the string and bit commands.
#ifndef GREY_PLUGINS_API_RESP_STRING_VALUE_H_
#define GREY_PLUGINS_API_RESP_STRING_VALUE_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "grey/glue/bytes.h"

namespace grey::resp {

class Overlay;

inline constexpr std::string_view kValueTooLarge =
    "ERR string exceeds maximum allowed size (limits.value)";

struct IndexRange {
  uint64_t begin = 0;
  uint64_t end = 0;  // exclusive

  bool empty() const { return begin == end; }
};

// Resolves inclusive indexes into `size` elements. A negative index counts from the end, and one
// before the start means the first element, even as `last`.
IndexRange clamp_range(int64_t first, int64_t last, uint64_t size);

// GETRANGE and BITCOUNT treat such a range as empty even if both indexes clamp to 0.
inline bool is_reversed_from_end(int64_t first, int64_t last) {
  return first < 0 && last < first;
}

// The key's value, extended with zero bytes to at least `size`, for changing it and passing it to
// Overlay::put_edited(). Nothing if it would exceed the limit on values or on work.
std::optional<Buffer> editable_value(Overlay* overlay, const Buffer& key, uint64_t size);

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_STRING_VALUE_H_
