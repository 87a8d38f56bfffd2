#include "range_parameters.h"

#include <algorithm>

#include "grey/glue/prefix.h"

namespace grey::http {

std::string_view RangeParameters::group_of(std::string_view key) const {
  const size_t at = separator.empty() ? std::string_view::npos : key.find(separator, prefix_size);
  return key.substr(0, at == std::string_view::npos ? 0 : at + separator.size());
}

void RangeParameters::advance_past(std::string_view key) {
  const std::string_view group = group_of(key);
  if (reverse) {
    const std::string_view first = group.empty() ? key : group;
    if (!bounded || first < end) end = first;
    bounded = true;
  } else if (group.empty()) {
    start = std::max(start, std::string(key) + '\0');
  } else if (const std::string next = behind_prefix(std::string(group)); !next.empty()) {
    start = std::max(start, next);
  } else {  // the group extends to the end of the keyspace
    end.clear();
    bounded = true;
  }
}

}  // namespace grey::http
