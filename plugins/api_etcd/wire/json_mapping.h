// Converts protobuf to the JSON of etcd's gateway: original field names, 64-bit integers
// as strings, bytes in base64, and no default values.
#ifndef GREY_PLUGINS_API_ETCD_WIRE_JSON_MAPPING_H_
#define GREY_PLUGINS_API_ETCD_WIRE_JSON_MAPPING_H_

#include <string>
#include <string_view>

#include "wire/schema.h"

namespace grey::etcd {

// Appends the JSON of a message that this plugin has written.
void append_json(Message message, std::string_view bytes, std::string* out);

// The same for a message that arrives in parts, each of whole fields.
class JsonWriter {
 public:
  explicit JsonWriter(Message message) : message_(message) {}

  void add(std::string_view bytes, std::string* out);
  // The last characters.
  const char* end() const;

 private:
  const Message message_;
  const Field* previous_ = nullptr;
};

// With quotes.
std::string json_quoted(std::string_view text);

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_WIRE_JSON_MAPPING_H_
