// The forms that the proto3 JSON mapping allows for integers and bytes.
#ifndef GREY_PLUGINS_API_ETCD_WIRE_JSON_SCALARS_H_
#define GREY_PLUGINS_API_ETCD_WIRE_JSON_SCALARS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "wire/schema.h"

namespace grey::etcd {

// Of a number such as 30, 30.0 or 3e1, without rounding. Empty unless it is an integer that fits
// the type.
std::optional<uint64_t> varint_from_json(FieldType type, std::string_view number);

// Base64 in the standard or the URL-safe alphabet. Padding and line breaks are optional.
std::optional<std::string> bytes_from_json(std::string text);

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_WIRE_JSON_SCALARS_H_
