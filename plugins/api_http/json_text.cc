#include "json_text.h"

#include <array>
#include <boost/json/serializer.hpp>

#include "grey/common/base64.h"
#include "grey/common/text.h"

namespace grey::http {
namespace {

constexpr std::string_view kBase64Suffix = "_base64";

// By byte: what its escape adds. A table, because values of 8 MiB are measured on the event loop.
constexpr auto kEscapeBytes = [] {
  std::array<uint8_t, 256> sizes{};
  for (size_t byte = 0; byte < ' '; ++byte) sizes.at(byte) = 5;
  for (const char each : std::string_view("\"\\\b\t\n\f\r")) {
    sizes.at(static_cast<uint8_t>(each)) = 1;
  }
  return sizes;
}();

// With the quotes.
uint64_t quoted_size(std::string_view text) {
  uint64_t size = text.size() + 2;
  for (const char each : text) size += kEscapeBytes.at(static_cast<uint8_t>(each));
  return size;
}

}  // namespace

void add_ttl(boost::json::object* object, uint64_t left_ms) {
  if (left_ms != 0) object->emplace("ttl", std::to_string(left_ms) + "ms");
}

std::string hex_text(std::span<const uint8_t> bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const uint8_t byte : bytes) text.append({kDigits[byte / 16], kDigits[byte % 16]});
  return text;
}

void add_bytes(boost::json::object* object, std::string_view name, std::string_view bytes) {
  if (is_utf8(bytes)) {
    object->emplace(boost::json::string_view(name.data(), name.size()),
                    boost::json::string_view(bytes.data(), bytes.size()));
    return;
  }
  const std::string encoded = to_base64(bytes);
  object->emplace(std::string(name) + "_base64",
                  boost::json::string_view(encoded.data(), encoded.size()));
}

BytesMember::BytesMember(std::string_view name, std::string_view bytes)
    : name_(name),
      bytes_(bytes),
      is_text_(is_utf8(bytes)),
      size_(name.size() + 3 +
            (is_text_ ? quoted_size(bytes)
                      : kBase64Suffix.size() + (bytes.size() + 2) / 3 * 4 + 2)) {}

void BytesMember::append_to(std::string* text) const {
  const size_t end = text->size() + size_;
  text->append("\"").append(name_).append(is_text_ ? "" : kBase64Suffix).append("\":");
  if (!is_text_) return (void)text->append("\"").append(to_base64(bytes_)).append("\"");
  const size_t start = text->size();
  text->resize(end);
  boost::json::serializer serializer;
  serializer.reset(boost::json::string_view(bytes_.data(), bytes_.size()));
  serializer.read(text->data() + start, end - start);
}

std::string version_members(uint64_t revision, uint64_t left_ms) {
  std::string text = R"(,"revision":")" + std::to_string(revision) + '"';
  if (left_ms != 0) text += R"(,"ttl":")" + std::to_string(left_ms) + "ms\"";
  return text;
}

bool read_bytes(const boost::json::object& object, std::string_view name, std::string* bytes,
                bool* present, std::string* error) {
  const std::string encoded_name = std::string(name) + "_base64";
  const auto* plain = object.if_contains({name.data(), name.size()});
  const auto* encoded = object.if_contains(encoded_name);
  *present = plain || encoded;
  if (!*present) return true;
  const auto* value = plain ? plain : encoded;
  const std::string member = plain ? std::string(name) : encoded_name;
  if (plain && encoded) {
    *error = "both " + std::string(name) + " and " + encoded_name + " are given";
  } else if (!value->is_string()) {
    *error = member + " must be a string";
  } else if (plain) {
    bytes->assign(value->get_string().data(), value->get_string().size());
  } else {
    const auto decoded = from_base64({value->get_string().data(), value->get_string().size()});
    if (!decoded) *error = member + " is not base64";
    if (decoded) *bytes = *decoded;
  }
  return error->empty();
}

}  // namespace grey::http
