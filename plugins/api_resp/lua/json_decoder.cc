#include "lua/json_decoder.h"

#include <strings.h>

#include <charconv>
#include <cstring>

#include "lua/string_pusher.h"
#include "lua/text_builder.h"

namespace grey::resp::lua {
namespace {

// A token is identified by the address of its name in error messages.
using JsonToken = const char*;
constexpr char kObjectBegin[] = "T_OBJ_BEGIN";
constexpr char kObjectEnd[] = "T_OBJ_END";
constexpr char kArrayBegin[] = "T_ARR_BEGIN";
constexpr char kArrayEnd[] = "T_ARR_END";
constexpr char kColon[] = "T_COLON";
constexpr char kComma[] = "T_COMMA";
constexpr char kEnd[] = "T_END";
// Reading one of these pushes its value.
constexpr char kString[] = "T_STRING";
constexpr char kNumber[] = "T_NUMBER";
constexpr char kBoolean[] = "T_BOOLEAN";
constexpr char kNull[] = "T_NULL";

// Returns the code unit of a \uXXXX escape, or -1.
int32_t utf16_unit_at(const char* escape) {
  constexpr size_t kSize = 6;
  if (strnlen(escape, kSize) < kSize || escape[0] != '\\' || escape[1] != 'u') return -1;
  uint16_t unit = 0;
  return std::from_chars(escape + 2, escape + kSize, unit, 16).ptr == escape + kSize ? unit : -1;
}

void append_utf8(uint32_t code_point, TextBuilder* text) {
  if (code_point < 0x80) return text->append(static_cast<char>(code_point));
  int trailing = code_point < 0x800 ? 1 : code_point < 0x10000 ? 2 : 3;
  text->append(static_cast<char>(0xff80U >> trailing | code_point >> 6 * trailing));
  while (trailing-- > 0) {
    text->append(static_cast<char>(0x80U | (code_point >> 6 * trailing & 0x3fU)));
  }
}

class JsonDecoder {
 public:
  // A zero byte ends the document.
  JsonDecoder(lua_State* state, const char* document)
      : state_(state),
        budget_(Budget::of(state)),
        text_(state),
        strings_(state),
        begin_(document),
        next_(document) {}

  void push_document() {
    advance();
    push_value(1);
    if (advance() != kEnd) reject("the end");
  }

 private:
  void push_value(int depth) {
    if (token_ == kString || token_ == kNumber || token_ == kBoolean || token_ == kNull) return;
    if (token_ != kObjectBegin && token_ != kArrayBegin) reject("value");
    if (depth > kMaxJsonDepth || lua_checkstack(state_, 8) == 0) {
      raise_error(state_, "Found too many nested data structures (%d) at character %d", depth,
                  static_cast<int>(next_ - begin_));
    }
    lua_newtable(state_);
    token_ == kObjectBegin ? fill_object(depth) : fill_array(depth);
  }

  void fill_object(int depth) {
    if (advance() == kObjectEnd) return;
    for (;; advance()) {
      if (token_ != kString) reject("object key string");
      if (advance() != kColon) reject("colon");
      advance();
      push_value(depth + 1);
      lua_rawset(state_, -3);
      if (advance() == kObjectEnd) return;
      if (token_ != kComma) reject("comma or object end");
    }
  }

  void fill_array(int depth) {
    if (advance() == kArrayEnd) return;
    for (int index = 1;; ++index, advance()) {
      push_value(depth + 1);
      lua_rawseti(state_, -2, index);
      if (advance() == kArrayEnd) return;
      if (token_ != kComma) reject("comma or array end");
    }
  }

  [[noreturn]] void reject(const char* expected) {
    raise_error(state_, "Expected %s but found %s at character %d", expected, token_,
                static_cast<int>(token_start_ - begin_ + 1));
  }

  JsonToken advance() {
    const char* before = next_;
    next_ += std::strspn(next_, " \t\n\r");
    token_start_ = next_;
    token_ = read_token();
    budget_.charge(state_, 4 + (next_ - before) / 4);
    return token_;
  }

  // A lexical error is a token that no rule expects.
  JsonToken invalid(const char* reason) {
    token_start_ = next_;
    return reason;
  }

  bool skip(std::string_view word) {
    const bool found = std::strncmp(next_, word.data(), word.size()) == 0;
    if (found) next_ += word.size();
    return found;
  }

  JsonToken read_token() {
    switch (*next_++) {
      case '{':
        return kObjectBegin;
      case '}':
        return kObjectEnd;
      case '[':
        return kArrayBegin;
      case ']':
        return kArrayEnd;
      case ':':
        return kColon;
      case ',':
        return kComma;
      case '"':
        return read_string();
      default:
        --next_;
    }
    if (*next_ == '\0') return kEnd;
    if (skip("true") || skip("false")) {
      lua_pushboolean(state_, static_cast<int>(*token_start_ == 't'));
      return kBoolean;
    }
    if (!skip("null")) return read_number();
    lua_pushlightuserdata(state_, nullptr);
    return kNull;
  }

  // Like lua-cjson, this accepts hexadecimal numbers, infinity and NaN.
  JsonToken read_number() {
    if (std::strchr("+-0123456789", *next_) == nullptr && strncasecmp(next_, "inf", 3) != 0 &&
        strncasecmp(next_, "nan", 3) != 0) {
      return invalid("invalid token");
    }
    char* end = nullptr;
    lua_pushnumber(state_, std::strtod(next_, &end));
    if (end == next_) return invalid("invalid number");
    next_ = end;
    return kNumber;
  }

  JsonToken read_string() {
    constexpr std::string_view kEscapes = "\"\\/bfnrt";
    constexpr std::string_view kMeanings = "\"\\/\b\f\n\r\t";
    for (;;) {
      const size_t plain = std::strcspn(next_, "\"\\");
      text_.append({next_, plain});
      next_ += plain;
      if (*next_ == '\0') return invalid("unexpected end of string");
      if (skip("\"")) break;
      if (next_[1] == 'u') {
        if (!read_unicode_escape()) return invalid("invalid unicode escape code");
        continue;
      }
      const size_t escape = kEscapes.find(next_[1]);
      if (escape == std::string_view::npos) return invalid("invalid escape code");
      text_.append(kMeanings[escape]);
      next_ += 2;
    }
    strings_.push(text_.take());
    return kString;
  }

  bool read_unicode_escape() {
    int32_t code_point = utf16_unit_at(next_);
    if (code_point < 0) return false;
    if (code_point >= 0xd800 && code_point < 0xe000) {
      const int32_t low = utf16_unit_at(next_ + 6);
      if (code_point >= 0xdc00 || low < 0xdc00 || low >= 0xe000) return false;
      code_point = 0x10000 + (code_point - 0xd800) * 0x400 + (low - 0xdc00);
      next_ += 6;
    }
    next_ += 6;
    append_utf8(code_point, &text_);
    return true;
  }

  lua_State* const state_;
  Budget& budget_;
  TextBuilder text_;
  StringPusher strings_;
  const char* const begin_;
  const char* next_;
  JsonToken token_ = nullptr;
  const char* token_start_ = nullptr;
};

}  // namespace

int json_decode(lua_State* state) {
  luaL_argcheck(state, lua_gettop(state) == 1, 1, "expected 1 argument");
  const std::string_view document = check_text(state, 1);
  if (document.size() >= 2 && (document[0] == '\0' || document[1] == '\0')) {
    raise_error(state, "JSON parser does not support UTF-16 or UTF-32");
  }
  JsonDecoder(state, document.data()).push_document();
  return 1;
}

}  // namespace grey::resp::lua
