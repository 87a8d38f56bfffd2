// Converts the JSON of a request to protobuf, by the proto3 JSON mapping.
#ifndef GREY_PLUGINS_API_ETCD_WIRE_JSON_READER_H_
#define GREY_PLUGINS_API_ETCD_WIRE_JSON_READER_H_

#include <string>
#include <string_view>

#include "wire/schema.h"

namespace grey::etcd {

// Takes one message from the front of `text`. Returns what is wrong with it, or "". Unknown fields
// are ignored, and of a field that is given twice, the last value counts.
std::string protobuf_from_json(Message message, std::string_view* text, std::string* out);

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_WIRE_JSON_READER_H_
