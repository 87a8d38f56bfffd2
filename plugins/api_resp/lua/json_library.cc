// The cjson library: encode(), decode() and null. Its settings would outlast a script, and could
// lift the limits that keep encode() safe, so scripts cannot change them.
#include <algorithm>
#include <cmath>

#include "lua/budget.h"
#include "lua/json_decoder.h"
#include "lua/libraries.h"
#include "lua/stock_functions.h"

extern "C" {
#include <lua-cjson.h>
}

namespace grey::resp::lua {
namespace {

// lua-cjson reserves six bytes for each byte of a string, and computes sizes as int.
constexpr uint64_t kMaxJsonBytes = 128 << 20;

// Computes an upper bound of a value's encoded size. The encoder allocates outside the budget and
// cannot be interrupted, and a few tables that share subtables can expand to terabytes. The
// bound is a quarter of the memory limit, since the encoder's buffer doubles and is then copied.
class JsonMeasure {
 public:
  explicit JsonMeasure(lua_State* state)
      : state_(state),
        budget_(Budget::of(state)),
        limit_(std::min(budget_.limit_bytes() / 4, kMaxJsonBytes)) {}

  void add_value(int index, int depth) {
    switch (lua_type(state_, index)) {
      case LUA_TSTRING:
        return add_string(text_at(state_, index));
      case LUA_TTABLE:
        return add_table(index, depth + 1);
      case LUA_TNUMBER:
        return add(number_bytes(lua_tonumber(state_, index)));
      default:
        return add(sizeof("false"));
    }
  }

  uint64_t bytes() const { return bytes_; }

 private:
  // Formatting a number takes time too, so even the shortest one counts as three bytes.
  static uint64_t number_bytes(double number) {
    constexpr uint64_t kLongestNumber = 24;
    if (number != std::floor(number) || std::abs(number) >= 1e14) return kLongestNumber;
    uint64_t bytes = 3;
    for (auto rest = static_cast<int64_t>(number) / 100; rest != 0; rest /= 10) ++bytes;
    return bytes;
  }

  void add(uint64_t bytes) {
    bytes_ += bytes;
    if (bytes_ > limit_) budget_.raise_out_of_memory(state_);
    budget_.charge(state_, 1 + bytes / 2);
  }

  void add_string(std::string_view text) {
    uint64_t bytes = 2;
    for (const unsigned char byte : text) {
      bytes += byte < 0x20 || byte == 0x7f ? 6 : byte == '"' || byte == '\\' || byte == '/' ? 2 : 1;
    }
    add(bytes);
  }

  // A sequence needs only its values. The holes of a sparse array become "null,": it may have nine,
  // or one for each element.
  void add_table(int table, int depth) {
    constexpr uint64_t kHole = 5;
    if (depth > kMaxJsonDepth || lua_checkstack(state_, 4) == 0) {
      raise_error(state_, "Cannot serialise, excessive nesting (%d)", depth);
    }
    add(2);
    uint64_t count = 0;
    bool is_sequence = true;
    for (lua_pushnil(state_); lua_next(state_, table) != 0; lua_pop(state_, 1), ++count) {
      const int key = lua_gettop(state_) - 1;
      if (is_sequence && (lua_type(state_, key) != LUA_TNUMBER ||
                          lua_tonumber(state_, key) != static_cast<double>(count + 1))) {
        is_sequence = false;
        add(9 * kHole + count * (kHole + number_bytes(static_cast<double>(count))));
      }
      add(is_sequence ? 1 : 1 + kHole);  // a hole is longer than a key's quotes and colon
      if (!is_sequence && !lua_istable(state_, key)) add_value(key, depth);
      add_value(key + 1, depth);
    }
  }

  lua_State* const state_;
  Budget& budget_;
  const uint64_t limit_;
  uint64_t bytes_ = 0;
};

int json_encode(lua_State* state) {
  luaL_argcheck(state, lua_gettop(state) == 1, 1, "expected 1 argument");
  JsonMeasure measure(state);
  measure.add_value(1, 0);
  Budget::of(state).require_memory(state, measure.bytes());
  return call_wrapped(state);
}

}  // namespace

void push_json_library(lua_State* state) {
  lua_createtable(state, 0, 3);
  push_stock_library(state, luaopen_cjson);
  lua_getfield(state, -1, "encode");
  lua_setfield(state, -3, "encode");
  lua_pop(state, 1);
  wrap_function(state, "encode", json_encode);
  set_function(state, "decode", json_decode);
  lua_pushlightuserdata(state, nullptr);
  lua_setfield(state, -2, "null");
}

}  // namespace grey::resp::lua
