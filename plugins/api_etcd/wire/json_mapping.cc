#include "wire/json_mapping.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cctype>
#include <charconv>
#include <optional>

#include "grey/common/base64.h"
#include "grey/common/text.h"
#include "wire/protobuf.h"

namespace grey::etcd {

namespace {

namespace json = boost::json;

// The gateway also accepts lowerCamelCase.
bool names_field(std::string_view given, std::string_view name) {
  if (given == name) return true;
  for (; !given.empty() && !name.empty(); given.remove_prefix(1), name.remove_prefix(1)) {
    const bool starts_word = name.front() == '_' && name.size() > 1;
    if (starts_word) name.remove_prefix(1);
    if (given.front() != (starts_word ? std::toupper(name.front()) : name.front())) return false;
  }
  return given.empty() && name.empty();
}

// Empty past the last one.
std::string_view enumerator_name(const Field& field, uint64_t number) {
  std::string_view names = field.enumerators;
  for (; number != 0 && !names.empty(); --number) {
    names.remove_prefix(std::min(names.size(), names.substr(0, names.find(' ')).size() + 1));
  }
  return names.substr(0, names.find(' '));
}

std::optional<uint64_t> number_from_json(const Field& field, const json::value& value) {
  if (field.type == FieldType::boolean) {
    return value.is_bool() ? std::optional<uint64_t>(value.get_bool()) : std::nullopt;
  }
  if (value.is_int64()) return static_cast<uint64_t>(value.get_int64());
  if (!value.is_string()) return std::nullopt;
  const std::string_view text = value.get_string();
  for (uint64_t i = 0; !enumerator_name(field, i).empty(); ++i) {
    if (enumerator_name(field, i) == text) return i;
  }
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc() || end != text.end()) return std::nullopt;
  return static_cast<uint64_t>(number);
}

std::string add_field_from_json(const Field& field, const json::value& value,
                                protozero::pbf_writer* writer) {
  const auto invalid = [&field] { return "invalid value for " + json_quoted(field.name); };
  if (field.is_varint()) {
    const std::optional<uint64_t> number = number_from_json(field, value);
    if (number) writer->add_uint64(field.number, *number);
    return number ? "" : invalid();
  }
  std::optional<std::string> bytes;
  if (field.type == FieldType::message) {
    std::string problem = protobuf_from_json(field.message, value, &bytes.emplace());
    if (!problem.empty()) return problem;
  } else if (value.is_string()) {
    bytes = std::string(value.get_string());
    // The padding is optional.
    if (field.type == FieldType::bytes)
      bytes = from_base64(bytes->append((4 - bytes->size() % 4) % 4, '='));
  }
  if (!bytes) return invalid() + (field.type == FieldType::bytes ? ": expected base64" : "");
  writer->add_bytes(field.number, *bytes);
  return "";
}

void append_value(const Field& field, const FieldValue& value, std::string* out) {
  switch (field.type) {
    case FieldType::int64:
      out->append("\"").append(std::to_string(static_cast<int64_t>(value.number))) += '"';
      return;
    case FieldType::uint64:
      out->append("\"").append(std::to_string(value.number)) += '"';
      return;
    case FieldType::boolean:
      *out += value.number != 0 ? "true" : "false";
      return;
    case FieldType::enumeration:
      *out += json_quoted(enumerator_name(field, value.number));
      return;
    case FieldType::bytes:
      out->append("\"").append(to_base64(value.bytes)) += '"';
      return;
    case FieldType::string:
      *out += json_quoted(value.bytes);
      return;
    case FieldType::message:
      return append_json(field.message, value.bytes, out);
  }
}

}  // namespace

std::string protobuf_from_json(Message message, const json::value& value, std::string* out) {
  if (!value.is_object()) return "a message must be a JSON object";
  protozero::pbf_writer writer(*out);
  const std::span<const Field> fields = fields_of(message);
  for (const auto& [name, given] : value.get_object()) {
    const auto field = std::ranges::find_if(
        fields,
        [key = std::string_view(name)](const Field& each) { return names_field(key, each.name); });
    if (field == fields.end() || given.is_null()) continue;
    if (field->is_repeated && !given.is_array())
      return json_quoted(field->name) + " must be an array";
    const std::span<const json::value> values =
        field->is_repeated ? std::span(given.get_array().data(), given.get_array().size())
                           : std::span(&given, 1);
    for (const json::value& each : values) {
      std::string problem = add_field_from_json(*field, each, &writer);
      if (!problem.empty()) return problem;
    }
  }
  return "";
}

void append_json(Message message, std::string_view bytes, std::string* out) {
  JsonWriter writer(message);
  writer.add(bytes, out);
  *out += writer.end();
}

// The plugin writes the values of a repeated field one after the other.
void JsonWriter::add(std::string_view bytes, std::string* out) {
  visit_fields(message_, bytes, [&](size_t index, const FieldValue& value) {
    const Field& field = fields_of(message_)[index];
    *out += !previous_ ? "{" : previous_ != &field && previous_->is_repeated ? "]," : ",";
    if (previous_ != &field)
      out->append("\"").append(field.name) += field.is_repeated ? "\":[" : "\":";
    append_value(field, value, out);
    previous_ = &field;
    return true;
  });
}

const char* JsonWriter::end() const {
  if (!previous_) return "{}";
  return previous_->is_repeated ? "]}" : "}";
}

std::string json_quoted(std::string_view text) {
  return json::serialize(json::string_view(to_utf8(std::string(text))));
}

}  // namespace grey::etcd
