#include "wire/protobuf.h"

#include <algorithm>
#include <protozero/varint.hpp>

namespace grey::etcd {

namespace {

enum class WireType : uint8_t { varint, fixed64, bytes, group_start, group_end, fixed32 };

// protozero's reader would refuse groups and reserved field numbers, which must be skipped. These
// two throw if the bytes are malformed.
uint64_t take_varint(std::string_view* bytes) {
  const char* next = bytes->data();
  const uint64_t number = protozero::decode_varint(&next, next + bytes->size());
  bytes->remove_prefix(static_cast<size_t>(next - bytes->data()));
  return number;
}

FieldValue take_value(WireType type, std::string_view* bytes) {
  if (type == WireType::varint) return {true, take_varint(bytes), {}};
  if (type > WireType::fixed32) throw protozero::unknown_pbf_wire_type_exception();
  const uint64_t size = type == WireType::bytes     ? take_varint(bytes)
                        : type == WireType::fixed64 ? sizeof(uint64_t)
                        : type == WireType::fixed32 ? sizeof(uint32_t)
                                                    : 0;
  if (size > bytes->size()) throw protozero::end_of_buffer_exception();
  const FieldValue value{true, 0, bytes->substr(0, size)};
  bytes->remove_prefix(size);
  return value;
}

bool visit_field(const Field& field, size_t index, WireType type, FieldValue value,
                 const FieldVisitor& visit) {
  if (!field.is_varint()) return type == WireType::bytes && visit(index, value);
  const auto visit_number = [&](uint64_t number) {
    if (field.type == FieldType::enumeration) {
      number = static_cast<uint64_t>(static_cast<int32_t>(number));
    }
    return visit(index, {true, number, {}});
  };
  if (type == WireType::varint) return visit_number(value.number);
  if (type != WireType::bytes || !field.is_repeated) return false;
  while (!value.bytes.empty()) {
    if (!visit_number(take_varint(&value.bytes))) return false;
  }
  return true;
}

}  // namespace

bool visit_fields(Message message, std::string_view bytes, const FieldVisitor& visit) {
  const std::span<const Field> fields = fields_of(message);
  size_t open_groups = 0;
  try {
    while (!bytes.empty()) {
      const uint64_t tag = take_varint(&bytes);
      const uint64_t number = tag >> 3U;
      const auto type = static_cast<WireType>(tag & 7U);
      const FieldValue value = take_value(type, &bytes);
      if (number == 0 || (type == WireType::group_end && open_groups == 0)) return false;
      const auto field = std::ranges::find(fields, number, &Field::number);
      if (open_groups == 0 && field != fields.end() &&
          !visit_field(*field, static_cast<size_t>(field - fields.begin()), type, value, visit)) {
        return false;
      }
      if (type == WireType::group_start) ++open_groups;
      if (type == WireType::group_end) --open_groups;
    }
  } catch (const protozero::exception&) {
    return false;
  }
  return open_groups == 0;
}

}  // namespace grey::etcd
