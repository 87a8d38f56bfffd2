#include "lua/to_resp.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>

namespace grey::resp::lua {
namespace {

constexpr int kMaxResultDepth = 1000;

// Out of range, Redis gives the result of the x86 conversion instruction.
int64_t truncated(double number) {
  return number >= -0x1p63 && number < 0x1p63 ? static_cast<int64_t>(number)
                                              : std::numeric_limits<int64_t>::min();
}

std::string as_one_line(std::string_view text) {
  std::string line(before_zero_byte(text));
  std::replace_if(
      line.begin(), line.end(), [](char byte) { return byte == '\r' || byte == '\n'; }, ' ');
  return line;
}

std::string_view without_line_end(std::string_view text) {
  return text.substr(0, text.find_last_not_of("\r\n") + 1);
}

// The shortest digits that convert back to the same finite number. Redis 7.2 uses an exponent,
// without leading zeros, for more than seven trailing zeros and for some long fractions.
char* write_shortest(double number, char* begin, char* limit) {
  char* const end = std::to_chars(begin, limit, number, std::chars_format::scientific).ptr;
  char* const mark = std::find(begin, end, 'e');
  int magnitude = 0;
  std::from_chars(mark + 2, end, magnitude);
  const auto digits = std::count_if(begin, mark, [](char c) { return c >= '0' && c <= '9'; });
  const auto decimals = digits - 1 - (mark[1] == '-' ? -magnitude : magnitude);
  if (decimals <= 0 && decimals >= -7) {
    return std::fill_n(std::remove(begin, mark, '.'), -decimals, '0');
  }
  if (decimals > 0 && (decimals < 7 || magnitude < 4)) {
    return std::to_chars(begin, limit, number, std::chars_format::fixed).ptr;
  }
  return std::to_chars(mark + 2, limit, magnitude).ptr;
}

}  // namespace

NumberText::NumberText(double number) {
  char* const begin = digits_.data();
  char* const limit = begin + digits_.size();
  if (!std::isfinite(number)) {
    size_ = std::to_chars(begin, limit, number).ptr - begin;
  } else if (std::abs(number) <= 0x1p62 && number == std::trunc(number)) {
    size_ = std::to_chars(begin, limit, static_cast<int64_t>(number)).ptr - begin;
  } else {
    size_ = write_shortest(number, begin, limit) - begin;
  }
}

ResultWriter::ResultWriter(lua_State* state, uint32_t script_protocol, uint64_t max_bytes,
                           Reply* reply)
    : state_(state),
      budget_(Budget::of(state)),
      script_protocol_(script_protocol),
      reply_(reply),
      max_end_(reply->bytes().size() + max_bytes) {}

bool ResultWriter::write_top() {
  write(lua_gettop(state_), 0);
  return fits(0);
}

bool ResultWriter::fits(uint64_t more_bytes) {
  too_large_ = too_large_ || reply_->bytes().size() + more_bytes > max_end_;
  return !too_large_;
}

void ResultWriter::write(int index, int depth) {
  budget_.charge(state_, 4);
  switch (lua_type(state_, index)) {
    case LUA_TSTRING:
      if (const std::string_view text = text_at(state_, index); fits(text.size())) {
        reply_->bulk(text);
      }
      return;
    case LUA_TNUMBER:
      return reply_->number(truncated(lua_tonumber(state_, index)));
    case LUA_TBOOLEAN: {
      const bool value = lua_toboolean(state_, index) != 0;
      if (script_protocol_ == 3) return reply_->boolean(value);
      return value ? reply_->number(1) : reply_->null();
    }
    case LUA_TTABLE:
      return write_table(index, depth + 1);
    default:
      return reply_->null();
  }
}

void ResultWriter::write_table(int table, int depth) {
  if (depth > kMaxResultDepth || lua_checkstack(state_, 8) == 0) {
    return reply_->error("ERR reached lua stack limit");
  }
  const int top = lua_gettop(state_);
  const bool tagged = write_line_field(table, "err", &Reply::error) ||
                      write_line_field(table, "ok", &Reply::simple) || write_double(table) ||
                      write_line_field(table, "big_number", &Reply::big_number) ||
                      write_verbatim(table) || write_keyed(table, true, depth) ||
                      write_keyed(table, false, depth);
  if (!tagged) write_array(table, depth);
  lua_settop(state_, top);
}

bool ResultWriter::write_line_field(int table, const char* name,
                                    void (Reply::*write_line)(std::string_view)) {
  if (!push_field(state_, table, name, LUA_TSTRING)) return false;
  std::string_view text = text_at(state_, -1);
  budget_.charge_bytes(state_, text.size());
  if (write_line == &Reply::error) text = without_line_end(text);
  if (fits(text.size())) (reply_->*write_line)(as_one_line(text));
  return true;
}

bool ResultWriter::write_double(int table) {
  if (!push_field(state_, table, "double", LUA_TNUMBER)) return false;
  // Unlike an argument, a reply keeps the sign of zero and drops that of NaN.
  const double number = lua_tonumber(state_, -1);
  if (number == 0 && std::signbit(number)) {
    reply_->real("-0");
  } else {
    reply_->real(NumberText(std::isnan(number) ? std::abs(number) : number).text());
  }
  return true;
}

bool ResultWriter::write_verbatim(int table) {
  if (!push_field(state_, table, "verbatim_string", LUA_TTABLE)) return false;
  const int fields = lua_gettop(state_);
  if (!push_field(state_, fields, "format", LUA_TSTRING) ||
      !push_field(state_, fields, "string", LUA_TSTRING)) {
    return false;
  }
  const std::string_view text = text_at(state_, -1);
  if (fits(text.size())) reply_->verbatim(text, before_zero_byte(text_at(state_, -2).substr(0, 3)));
  return true;
}

bool ResultWriter::write_keyed(int table, bool is_map, int depth) {
  if (!push_field(state_, table, is_map ? "map" : "set", LUA_TTABLE)) return false;
  const int entries = lua_gettop(state_);
  size_t count = 0;
  for (lua_pushnil(state_); lua_next(state_, entries) != 0; lua_pop(state_, 1)) {
    budget_.charge(state_, 1);
    ++count;
  }
  is_map ? reply_->map(count) : reply_->set(count);
  for (lua_pushnil(state_); fits(0) && lua_next(state_, entries) != 0; lua_pop(state_, 1)) {
    write(entries + 1, depth);
    if (is_map) write(entries + 2, depth);
    --count;
  }
  // The collector may have removed entries of a weak table since they were counted.
  for (count *= is_map ? 2 : 1; count > 0 && fits(0); --count) reply_->null();
  return true;
}

// The first nil ends the array.
void ResultWriter::write_array(int table, int depth) {
  int count = 0;
  for (;; ++count) {
    budget_.charge(state_, 1);
    lua_rawgeti(state_, table, count + 1);
    const bool ended = lua_isnil(state_, -1);
    lua_pop(state_, 1);
    if (ended) break;
  }
  reply_->array(count);
  for (int i = 1; i <= count && fits(0); ++i) {
    lua_rawgeti(state_, table, i);
    write(lua_gettop(state_), depth);
    lua_pop(state_, 1);
  }
}

}  // namespace grey::resp::lua
