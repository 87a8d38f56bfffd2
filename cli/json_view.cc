#include "json_view.h"

#include <boost/json.hpp>
#include <ctime>

#include "duration.h"
#include "encoding.h"
#include "failure.h"
#include "grey/common/base64.h"
#include "grey/common/text.h"

namespace greyctl {

namespace json = boost::json;

std::string display(const json::value& value) {
  if (value.is_null()) return "";
  if (value.is_string()) return escape_for_display(value.get_string());
  return escape_for_display(json::serialize(value));
}

const json::value* member(const json::value& object, const char* name) {
  return object.is_object() ? object.get_object().if_contains(name) : nullptr;
}

std::string field(const json::value& object, const char* name) {
  const json::value* value = member(object, name);
  return value == nullptr ? "" : display(*value);
}

std::string time_field(const json::value& object, const char* name) {
  const json::value* value = member(object, name);
  if (value == nullptr || !value->is_int64()) return "";
  const std::time_t seconds = value->get_int64() / 1000;
  std::tm parts{};
  char text[32];
  if (gmtime_r(&seconds, &parts) == nullptr) return "";
  return std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &parts) == 0 ? "" : text;
}

const json::array& array_field(const json::value& object, const char* name) {
  const json::value* value = member(object, name);
  if (value == nullptr || !value->is_array()) {
    throw Failure(kFailed,
                  std::string("the response has no list '") + name + "'; is it a Grey API?");
  }
  return value->get_array();
}

std::optional<std::string> optional_bytes_field(const json::value& object,
                                                const std::string& name) {
  if (const json::value* text = member(object, name.c_str()); text && text->is_string()) {
    return std::string(text->get_string());
  }
  const json::value* encoded = member(object, (name + "_base64").c_str());
  if (encoded == nullptr || !encoded->is_string()) return std::nullopt;
  return grey::from_base64(std::string(encoded->get_string()));
}

std::string bytes_field(const json::value& object, const std::string& name) {
  if (auto bytes = optional_bytes_field(object, name)) return std::move(*bytes);
  throw Failure(kFailed, "a response item has no valid '" + name + "'");
}

void set_bytes_field(json::object& object, const std::string& name, std::string_view bytes) {
  if (grey::is_utf8(bytes)) {
    object[name] = bytes;
  } else {
    object[name + "_base64"] = grey::to_base64(bytes);
  }
}

uint64_t count_field(const json::value& object, const char* name) {
  const json::value* value = member(object, name);
  if (value == nullptr || !value->is_int64() || value->get_int64() < 0) {
    throw Failure(kFailed,
                  std::string("the response has no number '") + name + "'; is it a Grey API?");
  }
  return static_cast<uint64_t>(value->get_int64());
}

bool is_true(const json::value& object, const char* name) {
  const json::value* value = member(object, name);
  return value != nullptr && value->is_bool() && value->get_bool();
}

std::string ttl_field(const json::value& object) {
  const std::string text = field(object, "ttl");
  const auto ttl = parse_duration(text);
  return ttl ? duration_text(*ttl) : text;
}

}  // namespace greyctl
