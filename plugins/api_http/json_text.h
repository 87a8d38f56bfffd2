// Bytes in JSON documents: as text where they are UTF-8, else in base64.
#ifndef GREY_PLUGINS_API_HTTP_JSON_TEXT_H_
#define GREY_PLUGINS_API_HTTP_JSON_TEXT_H_

#include <boost/json/object.hpp>
#include <span>
#include <string>
#include <string_view>

namespace grey::http {

// "ttl": what is left of a value's time, as a duration; nothing where it stays.
void add_ttl(boost::json::object* object, uint64_t left_ms);

// Two lower-case digits per byte.
std::string hex_text(std::span<const uint8_t> bytes);

// Adds {name: text} or {name_base64: base64}.
void add_bytes(boost::json::object* object, std::string_view name, std::string_view bytes);

// The member that add_bytes() adds, for text that is built directly. Escapes can make it six times
// as large as the bytes, so its size is known before it is written. It borrows both arguments.
class BytesMember {
 public:
  BytesMember(std::string_view name, std::string_view bytes);

  uint64_t size() const { return size_; }
  void append_to(std::string* text) const;

 private:
  const std::string_view name_;
  const std::string_view bytes_;
  const bool is_text_;
  uint64_t size_;
};

// The members that follow a value: its revision, and its "ttl" as add_ttl() writes it.
std::string version_members(uint64_t revision, uint64_t left_ms);

// Reads what add_bytes wrote. `present` tells whether either member is there. False with `error`
// filled when the member is of a wrong type, not base64, or both stand there.
bool read_bytes(const boost::json::object& object, std::string_view name, std::string* bytes,
                bool* present, std::string* error);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_JSON_TEXT_H_
