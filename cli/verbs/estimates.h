// The estimated key count and size in a cluster document, as text.
#ifndef GREY_CLI_VERBS_ESTIMATES_H_
#define GREY_CLI_VERBS_ESTIMATES_H_

#include <string>

#include "json_view.h"
#include "snapshot_view.h"

namespace greyctl {

inline std::string estimate_text(const boost::json::value& object, const char* name,
                                 std::string (*format)(uint64_t)) {
  const boost::json::value* value = member(object, name);
  if (value == nullptr) return "unknown";
  boost::json::error_code error;
  const auto number = value->to_number<uint64_t>(error);
  return error ? "unknown" : "~" + format(number);
}

inline std::string estimated_keys(const boost::json::value& object) {
  return estimate_text(object, "estimated_keys",
                       [](uint64_t keys) { return std::to_string(keys); });
}

inline std::string estimated_size(const boost::json::value& object) {
  return estimate_text(object, "estimated_bytes", size_text);
}

}  // namespace greyctl

#endif  // GREY_CLI_VERBS_ESTIMATES_H_
