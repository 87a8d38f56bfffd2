// Converts protobuf to the JSON of etcd's gateway: original field names, 64-bit integers
// as strings, bytes in base64, and no default values.
#ifndef GREY_PLUGINS_API_ETCD_WIRE_JSON_MAPPING_H_
#define GREY_PLUGINS_API_ETCD_WIRE_JSON_MAPPING_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "wire/schema.h"

namespace grey::etcd {

// Appends the JSON of a message that this plugin has written.
void append_json(Message message, std::string_view bytes, std::string* out);

// The same for a message that arrives in parts, each of whole fields, or is converted in parts.
class JsonWriter {
 public:
  explicit JsonWriter(Message message) : levels_{{message}} {}

  // They are borrowed until write() has returned true.
  void add(std::string_view bytes) { levels_.front().rest = bytes; }
  // Appends until `out` has at least this size. True: all bytes are converted.
  bool write(std::string* out, size_t size = SIZE_MAX);
  // The last characters.
  const char* end() const;

 private:
  struct Level {
    Message message;
    std::string_view rest = {};
    const Field* previous = nullptr;
  };

  void write_field(std::string* out);

  std::vector<Level> levels_;  // the innermost message last
};

// With quotes.
std::string json_quoted(std::string_view text);

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_WIRE_JSON_MAPPING_H_
