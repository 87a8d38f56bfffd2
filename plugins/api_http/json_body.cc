#include "json_body.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/parser.hpp>
#include <string_view>
#include <vector>

#include "target.h"

namespace grey::http {
namespace {

// What stands in a document outside of texts.
struct Outline {
  size_t parts = 0;    // that begin
  size_t members = 0;  // of objects
};

// The offset of the quote that ends the string at `start`, or the size if there is none.
size_t closing_quote(std::string_view json, size_t start) {
  const size_t quote = std::min(json.find('"', start + 1), json.size());
  if (json[quote - 1] != '\\') return quote;
  size_t end = start + 1;
  while (end < json.size() && json[end] != '"') end += json[end] == '\\' ? 2U : 1U;
  return std::min(end, json.size());
}

Outline outline_of(ByteView body) {
  Outline outline;
  for (uint64_t i = 0; i < body.size; ++i) {
    const uint8_t byte = body.data[i];
    if (byte == '"') {
      i = closing_quote(text_of(body), i);
    } else if (byte == ',' || byte == '{' || byte == '[') {
      ++outline.parts;
    } else if (byte == ':') {
      ++outline.members;
    }
  }
  return outline;
}

// The parser limits how deep a document is.
size_t members_of(const boost::json::value& value) {
  size_t members = 0;
  if (const auto* object = value.if_object()) {
    members = object->size();
    for (const auto& member : *object) members += members_of(member.value());
  } else if (const auto* list = value.if_array()) {
    for (const auto& element : *list) members += members_of(element);
  }
  return members;
}

// Returns the offset of the first member name that its object already has. `json` must be valid.
size_t duplicate_offset(std::string_view json) {
  std::vector<boost::json::object> names;  // one set per open object
  size_t start = 0;                        // of the latest string
  for (size_t i = 0; i < json.size(); ++i) {
    if (json[i] == '"') {
      start = i;
      i = closing_quote(json, start);
    } else if (json[i] == '{') {
      names.emplace_back();
    } else if (json[i] == '}') {
      names.pop_back();
    } else if (json[i] == ':') {
      const boost::json::value name = boost::json::parse(json.substr(start, i - start));
      if (!names.back().emplace(name.get_string(), nullptr).second) break;
    }
  }
  return start;
}

}  // namespace

std::optional<boost::json::value> parse_body(ByteView body, size_t max_parts, std::string* error,
                                             bool* too_many) {
  const Outline outline = outline_of(body);
  *too_many = outline.parts > max_parts;
  if (*too_many) return std::nullopt;
  boost::system::error_code failure;
  unsigned char stack[4096];  // small documents need no temporary allocation
  boost::json::parser parser({}, {}, stack);
  const size_t offset = parser.write(reinterpret_cast<const char*>(body.data), body.size, failure);
  if (failure) {
    *error =
        "the body is not JSON: " + failure.message() + " at byte offset " + std::to_string(offset);
    return std::nullopt;
  }
  boost::json::value document = parser.release();
  // Of two members with one name the parser keeps the last.
  if (members_of(document) == outline.members) return document;
  *error =
      "a field is given twice at byte offset " + std::to_string(duplicate_offset(text_of(body)));
  return std::nullopt;
}

std::optional<uint64_t> parse_revision(const boost::json::value& value) {
  if (value.is_uint64()) return value.get_uint64();
  if (value.is_int64() && value.get_int64() >= 0) return static_cast<uint64_t>(value.get_int64());
  if (!value.is_string()) return std::nullopt;
  std::string_view text(value.get_string().data(), value.get_string().size());
  if (text.size() >= 2 && text.front() == '"' && text.back() == '"') {
    text = text.substr(1, text.size() - 2);
  }
  return parse_number(text);
}

}  // namespace grey::http
