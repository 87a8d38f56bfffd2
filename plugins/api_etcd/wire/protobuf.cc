#include "wire/protobuf.h"

#include <algorithm>
#include <protozero/pbf_reader.hpp>

namespace grey::etcd {

namespace {

bool visit_field(const Field& field, size_t index, protozero::pbf_reader* reader,
                 const FieldVisitor& visit) {
  if (reader->wire_type() == protozero::pbf_wire_type::varint) {
    return field.is_varint() && visit(index, {true, reader->get_uint64(), {}});
  }
  if (reader->wire_type() != protozero::pbf_wire_type::length_delimited) return false;
  if (!field.is_varint()) {
    const protozero::data_view view = reader->get_view();
    return visit(index, {true, 0, {view.data(), view.size()}});
  }
  if (!field.is_repeated) return false;
  for (const uint64_t number : reader->get_packed_uint64()) {
    if (!visit(index, {true, number, {}})) return false;
  }
  return true;
}

}  // namespace

bool visit_fields(Message message, std::string_view bytes, const FieldVisitor& visit) {
  const std::span<const Field> fields = fields_of(message);
  try {
    for (protozero::pbf_reader reader(bytes.data(), bytes.size()); reader.next();) {
      const auto field = std::ranges::find(fields, reader.tag(), &Field::number);
      if (field == fields.end()) {
        reader.skip();
      } else if (!visit_field(*field, static_cast<size_t>(field - fields.begin()), &reader,
                              visit)) {
        return false;
      }
    }
  } catch (const protozero::exception&) {
    return false;
  }
  return true;
}

}  // namespace grey::etcd
