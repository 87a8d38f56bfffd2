#include "wire/json_mapping.h"

#include <boost/json/serialize.hpp>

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
      return append_json(field.message, value.bytes, out);
  }
}

}  // namespace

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
