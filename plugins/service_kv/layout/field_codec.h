// A record lists its fields once, in wire order, and that list both encodes and decodes it:
//
//   constexpr auto kOrderFields = [](auto& codec, Is<Order> auto& order) {
//     codec(order.group, order.term, order.reason);
//     codec.list(order.nodes, kPlainFields, kMaxNodes);
//     codec.require(order.term != 0);
//   };
//   const std::string bytes = encode_fields(kOrderFields, order);
//   const bool is_valid = decode_fields(view_of(bytes), kOrderFields, &order);
//
// A field's C++ type is its encoding, so changing the type changes the format, which
// service_golden_test.cc detects:
//
//   unsigned integers                    little-endian, in their own width
//   bool                                 one byte; any value but 0 decodes as true
//   std::string, string_view, ByteView   a u32 length and the bytes; views borrow from the input
//   arrays of bytes                      the bytes alone
//
// After the first error, the decoder yields zeros and empty values, so a list needs no checks
// between its fields. A record that has failed to decode has unspecified contents.
#ifndef GREY_SERVICE_KV_LAYOUT_FIELD_CODEC_H_
#define GREY_SERVICE_KV_LAYOUT_FIELD_CODEC_H_

#include <algorithm>
#include <array>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "grey/glue/wire.h"
#include "layout/message.h"

namespace grey::kv {

// A record is const while it is encoded, and mutable while it is decoded.
template <typename Given, typename Record>
concept Is = std::same_as<std::remove_const_t<Given>, Record>;

template <typename Items>
concept IsMap = requires {
  typename Items::mapped_type;
};

// An array of bytes, whose size is part of its type.
template <typename Field>
concept IsByteArray = std::same_as<Field, std::array<uint8_t, sizeof(Field)>> ||
    std::same_as<Field, uint8_t[sizeof(Field)]>;

// The field list of an item that is a single field, or of a map entry that is two.
inline constexpr auto kPlainFields = [](auto& codec, auto&... fields) { codec(fields...); };
using PlainFields = decltype(kPlainFields);

inline constexpr uint32_t kAnyCount = UINT32_MAX;

// FieldDecoder documents the methods that both have.
template <typename Bytes>
class FieldEncoder {
 public:
  // Appends to `out`.
  explicit FieldEncoder(Bytes* out) : writer_(out) {}

  void operator()(const auto&... fields) { (put(fields), ...); }
  void constant(std::unsigned_integral auto value) { put(value); }
  void header(MessageType type) { (*this)(static_cast<uint8_t>(type), kMessageVersion); }
  template <typename Enum>
  void enumerator(Enum value, Enum /*last*/) {
    put(static_cast<uint8_t>(value));
  }
  template <typename Number = uint8_t>
  Number flags(std::same_as<bool> auto... flags) {
    uint32_t bits = 0;
    uint32_t position = 0;
    ((bits |= uint32_t{flags} << position++), ...);
    put(static_cast<Number>(bits));
    return static_cast<Number>(bits);
  }
  void optional(std::optional<uint64_t> value) { put(value.value_or(UINT64_MAX)); }
  void rest(ByteView bytes) { writer_.raw(bytes); }
  void custom(const auto& field, auto write, auto /*read*/) { write(field, &writer_); }

  template <typename Count = uint32_t, typename Fields = PlainFields>
  void list(const auto& items, Fields fields = kPlainFields, uint32_t /*limit*/ = kAnyCount) {
    put(static_cast<Count>(items.size()));
    list_to_end(items, fields);
  }
  template <typename Items>
  void list_to_end(const Items& items, auto fields, uint32_t /*limit*/ = kAnyCount) {
    for (const auto& item : items) {
      if constexpr (IsMap<Items>) {
        fields(*this, item.first, item.second);
      } else {
        fields(*this, item);
      }
    }
  }

  bool continues(bool has_more) const { return has_more; }
  template <typename Value>
  const Value& present(const std::optional<Value>& field) const {
    return *field;
  }
  void derive(const auto& /*field*/, const auto& /*value*/) const {}
  void require(bool /*holds*/) const {}

 private:
  void put(std::unsigned_integral auto value) { writer_.number(value); }
  void put(std::string_view text) { writer_.text(text); }
  void put(ByteView bytes) { writer_.bytes(bytes); }
  void put(const IsByteArray auto& array) { writer_.raw({std::data(array), sizeof(array)}); }

  WireWriter<Bytes> writer_;
};

class FieldDecoder {
 public:
  explicit FieldDecoder(ByteView bytes) : reader_(bytes) {}

  void operator()(auto&... fields) { (get(fields), ...); }
  // A number that must have this value, such as a version.
  template <std::unsigned_integral Number>
  void constant(Number value) {
    require(reader_.number<Number>() == value);
  }
  // The type and the version with which each message between services begins.
  void header(MessageType type) {
    constant(static_cast<uint8_t>(type));
    constant(kMessageVersion);
  }
  // One byte, which must not exceed `last`.
  template <typename Enum>
  void enumerator(Enum& value, Enum last) {
    value = static_cast<Enum>(reader_.number<uint8_t>());
    require(value <= last);
  }
  // The bits of one number, from the lowest. It returns the number, so that a list can refuse
  // unknown bits.
  template <typename Number = uint8_t>
  Number flags(std::same_as<bool> auto&... flags) {
    const auto bits = reader_.number<Number>();
    uint32_t position = 0;
    ((flags = ((bits >> position++) & 1U) != 0), ...);
    return bits;
  }
  // UINT64_MAX means that there is no value.
  void optional(std::optional<uint64_t>& value) {
    value = reader_.number<uint64_t>();
    if (value == UINT64_MAX) value.reset();
  }
  // All remaining bytes, borrowed.
  void rest(ByteView& bytes) { bytes = reader_.rest(); }
  // For a field that has its own pair of functions for a WireWriter and a WireReader.
  void custom(auto& field, auto /*write*/, auto read) { field = read(&reader_); }

  // A count and the items of a vector, a set or a map. `fields` gets an item, or a key and a value.
  // The count is untrusted, so no memory is reserved for it.
  template <typename Count = uint32_t, typename Fields = PlainFields>
  void list(auto& items, Fields fields = kPlainFields, uint32_t limit = kAnyCount) {
    const uint32_t count = reader_.number<Count>();
    require(count <= limit);
    items.clear();
    for (uint32_t i = 0; i < count && ok(); ++i) add_item(items, fields);
  }
  // The items of a vector, without a count, up to the end. After an error, it has the earlier ones.
  // If there are any and there is a limit, it reserves memory for that many.
  void list_to_end(auto& items, auto fields, uint32_t limit = kAnyCount) {
    items.clear();
    if (limit != kAnyCount && reader_.remaining() != 0) items.reserve(limit);
    while (reader_.remaining() != 0 && items.size() < limit) add_item(items, fields);
    require(reader_.remaining() == 0);
  }

  // Whether optional trailing fields follow. The encoder returns the argument.
  bool continues(bool /*has_more*/) const { return reader_.remaining() != 0; }
  // The value of a field that the list knows to be present.
  template <typename Value>
  Value& present(std::optional<Value>& field) const {
    return field.emplace();
  }
  // Sets a field that is not stored as it is, from what has been decoded. The encoder ignores this.
  template <typename Value>
  void derive(auto& field, Value&& value) const {
    field = std::forward<Value>(value);
  }
  // Refuses the record unless the condition holds. The encoder ignores this.
  void require(bool holds) {
    if (!holds) reader_.spoil();
  }

  bool ok() const { return reader_.ok(); }
  // Whether all fields are valid, and no bytes are left.
  bool done() const { return reader_.done(); }

 private:
  template <std::unsigned_integral Number>
  void get(Number& value) {
    value = reader_.number<Number>();
  }
  void get(bool& flag) { flag = reader_.number<uint8_t>() != 0; }
  void get(std::string& text) { text = reader_.text(); }
  void get(std::string_view& text) { text = reader_.text(); }
  void get(ByteView& bytes) { bytes = reader_.bytes(); }
  void get(IsByteArray auto& array) {
    const ByteView bytes = reader_.raw(sizeof(array));
    std::copy_n(bytes.data, bytes.size, std::data(array));
  }

  template <typename Items>
  void add_item(Items& items, const auto& fields) {
    if constexpr (IsMap<Items>) {
      typename Items::key_type key{};
      typename Items::mapped_type value{};
      fields(*this, key, value);
      if (ok()) items.insert_or_assign(std::move(key), std::move(value));
    } else {
      typename Items::value_type item{};
      fields(*this, item);
      if (ok()) items.insert(items.end(), std::move(item));
    }
  }

  WireReader reader_;
};

template <typename Bytes = std::string>
Bytes encode_fields(const auto& fields, const auto&... parts) {
  Bytes bytes;
  FieldEncoder<Bytes> encoder(&bytes);
  fields(encoder, parts...);
  return bytes;
}

// False if a field is invalid, or bytes are missing or left over.
[[nodiscard]] bool decode_fields(ByteView bytes, const auto& fields, auto*... parts) {
  FieldDecoder decoder(bytes);
  fields(decoder, *parts...);
  return decoder.done();
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_FIELD_CODEC_H_
