// Converts the result of a script to a reply, by the rules of Redis.
#ifndef GREY_PLUGINS_API_RESP_LUA_TO_RESP_H_
#define GREY_PLUGINS_API_RESP_LUA_TO_RESP_H_

#include <array>
#include <cstdint>
#include <string_view>

#include "lua/budget.h"
#include "reply.h"

namespace grey::resp::lua {

// A number as Redis 7.2 formats it for a command argument.
class NumberText {
 public:
  explicit NumberText(double number);
  std::string_view text() const { return {digits_.data(), size_}; }

 private:
  std::array<char, 32> digits_;
  size_t size_;
};

class ResultWriter {
 public:
  // `script_protocol` is the version chosen by redis.setresp(). It decides what booleans become.
  ResultWriter(lua_State* state, uint32_t script_protocol, uint64_t max_bytes, Reply* reply);

  // Appends the value at the top of the stack. Returns false if it is larger than the maximum.
  // Then, and if it raises, part of the value has been appended.
  bool write_top();

 private:
  // `index` is positive.
  void write(int index, int depth);
  void write_table(int table, int depth);
  bool write_line_field(int table, const char* name, void (Reply::*write_line)(std::string_view));
  bool write_double(int table);
  bool write_verbatim(int table);
  bool write_keyed(int table, bool is_map, int depth);
  void write_array(int table, int depth);
  bool fits(uint64_t more_bytes);

  lua_State* const state_;
  Budget& budget_;
  const uint32_t script_protocol_;
  Reply* const reply_;
  const uint64_t max_end_;
  bool too_large_ = false;
};

}  // namespace grey::resp::lua

#endif  // GREY_PLUGINS_API_RESP_LUA_TO_RESP_H_
