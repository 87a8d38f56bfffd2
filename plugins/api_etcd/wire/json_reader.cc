#include "wire/json_reader.h"

#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <cctype>
#include <protozero/pbf_writer.hpp>
#include <utility>
#include <vector>

#include "wire/json_mapping.h"
#include "wire/json_scalars.h"

namespace grey::etcd {

namespace {

constexpr size_t kMaxJsonDepth = 128;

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

enum class Token : uint8_t { object, array, string, number, boolean, null };

std::optional<uint64_t> varint_of(const Field& field, Token token, std::string_view text) {
  if (field.type == FieldType::boolean) {
    return token == Token::boolean ? std::optional<uint64_t>(text == "true") : std::nullopt;
  }
  for (uint64_t i = 0; !field.enumerator(i).empty(); ++i) {
    if (field.enumerator(i) == text) return i;
  }
  return varint_from_json(field.type, text);
}

// Encodes the values as the parser finds them. A parsed document would take many times the size of
// its text, and would round large numbers that have a fraction or an exponent.
class Encoder {
 public:
  explicit Encoder(Message message) : root_(message) {}

  // The interface of a handler of Boost.JSON.
  using Text = boost::json::string_view;
  using Error = boost::system::error_code;
  // NOLINTBEGIN(readability-identifier-naming)
  static constexpr size_t max_object_size = SIZE_MAX;
  static constexpr size_t max_array_size = SIZE_MAX;
  static constexpr size_t max_key_size = SIZE_MAX;
  static constexpr size_t max_string_size = SIZE_MAX;
  // NOLINTEND(readability-identifier-naming)

  static bool on_document_begin(Error& /*error*/) { return true; }
  static bool on_document_end(Error& /*error*/) { return true; }
  static bool on_comment_part(Text /*text*/, Error& /*error*/) { return true; }
  static bool on_comment(Text /*text*/, Error& /*error*/) { return true; }
  bool on_object_begin(Error& error) { return take(Token::object, "", error); }
  bool on_array_begin(Error& error) { return take(Token::array, "", error); }
  bool on_object_end(size_t /*size*/, Error& /*error*/) { return end_container(); }
  bool on_array_end(size_t /*size*/, Error& /*error*/) { return end_container(); }
  bool on_key_part(Text part, size_t /*size*/, Error& /*error*/) { return keep(part); }
  bool on_string_part(Text part, size_t /*size*/, Error& /*error*/) { return keep(part); }
  bool on_number_part(Text part, Error& /*error*/) { return keep(part); }
  bool on_key(Text last, size_t /*size*/, Error& /*error*/) { return select_field(whole(last)); }
  bool on_string(Text last, size_t /*size*/, Error& error) {
    return take(Token::string, last, error);
  }
  bool on_int64(int64_t /*n*/, Text last, Error& error) { return take(Token::number, last, error); }
  bool on_uint64(uint64_t /*n*/, Text last, Error& error) {
    return take(Token::number, last, error);
  }
  bool on_double(double /*n*/, Text last, Error& error) { return take(Token::number, last, error); }
  bool on_bool(bool value, Error& error) {
    return take(Token::boolean, value ? "true" : "false", error);
  }
  bool on_null(Error& error) { return take(Token::null, "", error); }

  std::string result;
  std::string problem;

 private:
  // A message whose object is open.
  struct Level {
    Message message;
    std::string bytes = {};
    const Field* field = nullptr;   // of the last key; null if that is unknown
    const Field* chosen = nullptr;  // of its oneof
    bool is_in_array = false;
  };

  bool keep(Text part) {
    parts_.append(part.data(), part.size());
    return true;
  }
  std::string whole(Text last) {
    keep(last);
    return std::exchange(parts_, {});
  }

  bool select_field(std::string_view key) {
    if (ignored_depth_ != 0) return true;
    const std::span<const Field> fields = fields_of(levels_.back().message);
    const auto found = std::ranges::find_if(
        fields, [key](const Field& each) { return names_field(key, each.name); });
    levels_.back().field = found == fields.end() ? nullptr : &*found;
    return true;
  }

  bool take(Token token, Text last, Error& error) {
    problem = begin_value(token, whole(last));
    if (!problem.empty()) error = boost::json::error::syntax;
    return problem.empty();
  }

  std::string begin_value(Token token, std::string text) {
    if (levels_.empty()) return begin_message(token, root_);
    Level& level = levels_.back();
    if (ignored_depth_ != 0 || !level.field) {
      if (token == Token::object || token == Token::array) ++ignored_depth_;
      return "";
    }
    const Field& field = *level.field;
    if (token == Token::null && !level.is_in_array) return "";
    if (field.is_repeated && !std::exchange(level.is_in_array, true)) {
      return token == Token::array ? "" : json_quoted(field.name) + " must be an array";
    }
    if (field.is_in_oneof) {
      const Field* other = std::exchange(level.chosen, &field);
      if (other && other != &field) {
        return json_quoted(other->name) + " and " + json_quoted(field.name) + " exclude each other";
      }
    }
    if (field.type == FieldType::message) return begin_message(token, field.message);
    if (add_scalar(field, token, std::move(text), &level.bytes)) return "";
    return "invalid value for " + json_quoted(field.name) +
           (field.type == FieldType::bytes ? ": expected base64" : "");
  }

  std::string begin_message(Token token, Message message) {
    if (token != Token::object) return "a message must be a JSON object";
    levels_.push_back({message});
    return "";
  }

  static bool add_scalar(const Field& field, Token token, std::string text, std::string* out) {
    protozero::pbf_writer writer(*out);
    if (field.is_varint()) {
      const std::optional<uint64_t> number = varint_of(field, token, text);
      if (number) writer.add_uint64(field.number, *number);
      return number.has_value();
    }
    if (token != Token::string) return false;
    const std::optional<std::string> bytes =
        field.type == FieldType::bytes ? bytes_from_json(std::move(text)) : std::move(text);
    if (bytes) writer.add_bytes(field.number, *bytes);
    return bytes.has_value();
  }

  bool end_container() {
    if (ignored_depth_ != 0) {
      --ignored_depth_;
    } else if (!std::exchange(levels_.back().is_in_array, false)) {
      end_message();
    }
    return true;
  }

  void end_message() {
    std::string bytes = std::move(levels_.back().bytes);
    levels_.pop_back();
    if (levels_.empty()) return result.swap(bytes);
    protozero::pbf_writer(levels_.back().bytes).add_bytes(levels_.back().field->number, bytes);
  }

  const Message root_;
  std::vector<Level> levels_;
  size_t ignored_depth_ = 0;  // of the open containers of an unknown field
  std::string parts_;         // of the current key, string or number
};

}  // namespace

std::string protobuf_from_json(Message message, std::string_view* text, std::string* out) {
  boost::json::parse_options options;
  options.max_depth = kMaxJsonDepth;
  boost::json::basic_parser<Encoder> parser(options, message);
  boost::system::error_code error;
  text->remove_prefix(parser.write_some(false, text->data(), text->size(), error));
  Encoder& encoder = parser.handler();
  if (!encoder.problem.empty()) return std::move(encoder.problem);
  if (error) return "the body is not JSON: " + error.message();
  *out = std::move(encoder.result);
  return "";
}

}  // namespace grey::etcd
