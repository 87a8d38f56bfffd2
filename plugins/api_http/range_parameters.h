// The keys that a listing, count or prefix delete covers, and its position among them.
#ifndef GREY_PLUGINS_API_HTTP_RANGE_PARAMETERS_H_
#define GREY_PLUGINS_API_HTTP_RANGE_PARAMETERS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "grey/kv.h"

namespace grey::http {

struct RangeParameters {
  bool empty() const { return bounded && end <= start; }
  // `key` up to and including the first separator after the prefix. Empty if there is none.
  std::string_view group_of(std::string_view key) const;
  // Drops `key`, its group and everything listed before them. It never widens the range, so `key`
  // may come from a forged cursor.
  void advance_past(std::string_view key);

  std::string start;
  std::string end;
  bool bounded = false;  // whether `end` counts
  size_t prefix_size = 0;
  std::string separator;  // empty: keys are not grouped
  uint32_t limit = 1000;
  bool keys_only = false;
  bool reverse = false;
  KvConsistency consistency = KvConsistency::linearizable;
  std::string fingerprint;  // what a cursor of this listing is bound to
  uint64_t timeout_ms = 5000;
  const char* warning = nullptr;  // for the response: a literal
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_RANGE_PARAMETERS_H_
