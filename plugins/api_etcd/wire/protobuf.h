// Reads and writes the messages of schema.h with protozero.
#ifndef GREY_PLUGINS_API_ETCD_WIRE_PROTOBUF_H_
#define GREY_PLUGINS_API_ETCD_WIRE_PROTOBUF_H_

#include <array>
#include <cstdint>
#include <functional>
#include <protozero/pbf_writer.hpp>
#include <string>
#include <string_view>

#include "wire/schema.h"

namespace grey::etcd {

// One occurrence of a field.
struct FieldValue {
  bool is_present = false;
  uint64_t number = 0;
  std::string_view bytes;  // borrowed
};

// Visits the known fields in the order of the encoding, until `visit` returns false. Packed numbers
// are visited one by one. False: it has stopped, or the bytes are malformed.
using FieldVisitor = std::function<bool(size_t index, const FieldValue&)>;
bool visit_fields(Message message, std::string_view bytes, const FieldVisitor& visit);

// The last value of each field, and the last member of a oneof. It borrows the bytes, and does not
// look into nested messages.
template <Message kMessage>
class MessageView {
 public:
  using Name = FieldName<kMessage>;

  explicit MessageView(std::string_view bytes)
      : is_valid_(visit_fields(kMessage, bytes, [this](size_t index, const FieldValue& value) {
          if (fields_of(kMessage)[index].is_in_oneof) clear_oneof();
          values_.at(index) = value;
          return true;
        })) {}

  bool is_valid() const { return is_valid_; }
  bool has(Name name) const { return values_.at(name.index).is_present; }
  int64_t integer(Name name) const { return static_cast<int64_t>(values_.at(name.index).number); }
  bool flag(Name name) const { return values_.at(name.index).number != 0; }
  std::string_view bytes(Name name) const { return values_.at(name.index).bytes; }

 private:
  void clear_oneof() {
    for (size_t i = 0; i < values_.size(); ++i) {
      if (fields_of(kMessage)[i].is_in_oneof) values_.at(i) = {};
    }
  }

  std::array<FieldValue, fields_of(kMessage).size()> values_{};
  const bool is_valid_;
};

// Appends to a string. A nested writer must be destroyed before its parent is used again, and is
// left out if it stays empty. Give it a name: Clang 14 destroys a temporary only at the end of the
// block if a consteval call, such as that of a field's name, follows it in its expression.
template <Message kMessage>
class MessageWriter {
 public:
  using Name = FieldName<kMessage>;

  explicit MessageWriter(std::string* out) : writer_(*out) {}
  template <Message kParent>
  MessageWriter(MessageWriter<kParent>* parent, typename MessageWriter<kParent>::Name name)
      : writer_(parent->writer_, name.number) {}

  // These two leave out default values.
  template <typename Number>
  void integer(Name name, Number value) {
    if (value != Number{}) writer_.add_uint64(name.number, static_cast<uint64_t>(value));
  }
  void bytes(Name name, std::string_view value) {
    if (!value.empty()) writer_.add_bytes(name.number, value.data(), value.size());
  }
  void empty_message(Name name) { writer_.add_bytes(name.number, "", 0); }

 private:
  template <Message>
  friend class MessageWriter;

  protozero::pbf_writer writer_;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_WIRE_PROTOBUF_H_
