#include "admin/schema.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <charconv>

namespace grey::kv {
namespace {

// In the order of ValueKind.
constexpr std::array kValueKindNames = {"true or false",
                                        "an integer below 2^63",
                                        "an integer or a decimal string",
                                        "an integer or a string",
                                        "a string",
                                        "an array",
                                        "an object"};

struct TypeError {
  std::string path;  // such as .items[3].key
  std::string complaint;
};

bool has_kind(const boost::json::value& value, ValueKind kind) {
  switch (kind) {
    case ValueKind::boolean:
      return value.is_bool();
    case ValueKind::integer:
      return value.is_int64();
    case ValueKind::long_integer:
      return long_integer_of(value).has_value();
    case ValueKind::number_or_name:
      return value.is_int64() || value.is_string();
    case ValueKind::string:
      return value.is_string();
    case ValueKind::array:
      return value.is_array();
    case ValueKind::object:
      return value.is_object();
  }
  return false;
}

std::optional<TypeError> find_type_error(const Schema& schema, const boost::json::value& value);

std::optional<TypeError> find_field_error(const Schema& schema, const boost::json::object& fields) {
  for (const Schema::Field& field : schema.fields) {
    const boost::json::value* value = fields.if_contains(field.name);
    std::optional<TypeError> error;
    if (value && !value->is_null()) {
      error = find_type_error(*field.schema, *value);
    } else if (field.is_required) {
      error = TypeError{"", "is required"};
    }
    if (error) return TypeError{"." + (field.name + error->path), error->complaint};
  }
  return std::nullopt;
}

std::optional<TypeError> find_type_error(const Schema& schema, const boost::json::value& value) {
  if (!has_kind(value, schema.kind)) {
    return TypeError{
        "", std::string("must be ") + kValueKindNames.at(static_cast<size_t>(schema.kind))};
  }
  if (value.is_object()) return find_field_error(schema, value.get_object());
  if (!value.is_array()) return std::nullopt;
  for (size_t i = 0; i < value.get_array().size(); ++i) {
    if (const auto error = find_type_error(*schema.element, value.get_array()[i])) {
      return TypeError{'[' + std::to_string(i) + ']' + error->path, error->complaint};
    }
  }
  return std::nullopt;
}

}  // namespace

const Schema::Field* Schema::find(std::string_view name) const {
  const auto found = std::ranges::find(fields, name, &Field::name);
  return found == fields.end() ? nullptr : &*found;
}

std::optional<int64_t> long_integer_of(const boost::json::value& value) {
  if (value.is_int64()) return value.get_int64();
  if (!value.is_string()) return std::nullopt;
  const std::string_view text = value.get_string();
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

std::string check_field_types(const Schema& schema, const boost::json::object& fields) {
  const std::optional<TypeError> error = find_field_error(schema, fields);
  return error ? '"' + error->path.substr(1) + "\" " + error->complaint : "";
}

}  // namespace grey::kv
