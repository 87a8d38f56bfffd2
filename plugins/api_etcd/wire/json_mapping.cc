#include "wire/json_mapping.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <protozero/pbf_reader.hpp>
#include <utility>

#include "grey/common/base64.h"
#include "grey/common/text.h"
#include "wire/protobuf.h"

namespace grey::etcd {

namespace {

namespace json = boost::json;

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
      *out += json_quoted(field.enumerator(value.number));
      return;
    case FieldType::bytes:
      out->append("\"").append(to_base64(value.bytes)) += '"';
      return;
    case FieldType::string:
      *out += json_quoted(value.bytes);
      return;
    case FieldType::message:
      return;  // a level of JsonWriter
  }
}

}  // namespace

void append_json(Message message, std::string_view bytes, std::string* out) {
  JsonWriter writer(message);
  writer.add(bytes);
  writer.write(out);
  *out += writer.end();
}

bool JsonWriter::write(std::string* out, size_t size) {
  while (levels_.size() > 1 || !levels_.front().rest.empty()) {
    if (out->size() >= size) return false;
    if (levels_.back().rest.empty()) {
      *out += end();
      levels_.pop_back();
    } else {
      write_field(out);
    }
  }
  return true;
}

// The plugin writes the values of a repeated field one after the other, and does not pack them.
void JsonWriter::write_field(std::string* out) {
  Level& level = levels_.back();
  protozero::pbf_reader reader(level.rest.data(), level.rest.size());
  reader.next();
  const std::span<const Field> fields = fields_of(level.message);
  const auto field = std::ranges::find(fields, reader.tag(), &Field::number);
  FieldValue value;
  if (reader.wire_type() == protozero::pbf_wire_type::varint) {
    value.number = reader.get_uint64();
  } else {
    const protozero::data_view bytes = reader.get_view();
    value.bytes = {bytes.data(), bytes.size()};
  }
  level.rest.remove_prefix(level.rest.size() - reader.length());
  if (field == fields.end()) return;
  const Field* previous = std::exchange(level.previous, &*field);
  *out += !previous ? "{" : previous != &*field && previous->is_repeated ? "]," : ",";
  if (previous != &*field || !field->is_repeated)
    out->append("\"").append(field->name) += field->is_repeated ? "\":[" : "\":";
  if (field->type != FieldType::message) return append_value(*field, value, out);
  levels_.push_back({field->message, value.bytes});
}

const char* JsonWriter::end() const {
  const Field* previous = levels_.back().previous;
  if (!previous) return "{}";
  return previous->is_repeated ? "]}" : "}";
}

std::string json_quoted(std::string_view text) {
  return json::serialize(json::string_view(to_utf8(std::string(text))));
}

}  // namespace grey::etcd
