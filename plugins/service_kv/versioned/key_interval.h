// The keys of a watch.
#ifndef GREY_SERVICE_KV_VERSIONED_KEY_INTERVAL_H_
#define GREY_SERVICE_KV_VERSIONED_KEY_INTERVAL_H_

#include <string>
#include <string_view>

#include "grey/glue/bytes.h"
#include "grey/kv_versioned.h"

namespace grey::kv {

// Client keys from `start` to before `end`.
struct KeyInterval {
  KeyInterval() = default;  // all keys
  // As in KvVersionedOperation.
  KeyInterval(ByteView key, ByteView range_end) : start(text_of(key)), end(text_of(range_end)) {
    if (range_end.size == 0) end = start + '\0';
    if (range_end.size == 1 && range_end.data[0] == 0) end.clear();
  }

  // The reverse of the constructor. The operation borrows the keys as its `key` and `end`.
  void write_to(auto* operation) const {
    constexpr std::string_view kNoEnd{"\0", 1};
    operation->key = view_of(start);
    // The empty key alone also has the end "\0".
    if (end != start + '\0') operation->end = view_of(end.empty() ? kNoEnd : end);
  }

  bool contains(std::string_view key) const { return key >= start && (end.empty() || key < end); }
  bool covers(const KeyInterval& other) const {
    return start <= other.start && !ends_before(other);
  }
  bool ends_before(const KeyInterval& other) const {
    return !end.empty() && (other.end.empty() || end < other.end);
  }
  // Grows until it covers the other.
  void extend(const KeyInterval& other) {
    if (other.start < start) start = other.start;
    if (ends_before(other)) end = other.end;
  }

  std::string start;
  std::string end;  // empty: no limit
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEY_INTERVAL_H_
