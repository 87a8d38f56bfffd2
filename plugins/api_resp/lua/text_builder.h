// Builds a string in memory that belongs to the Lua state, so that an error cannot leak it.
// Unlike luaL_Buffer, it makes little garbage and leaves the top of the stack to the caller.
#ifndef GREY_PLUGINS_API_RESP_LUA_TEXT_BUILDER_H_
#define GREY_PLUGINS_API_RESP_LUA_TEXT_BUILDER_H_

#include <array>
#include <string_view>
#include <utility>

#include "lua/budget.h"

namespace grey::resp::lua {

class TextBuilder {
 public:
  // Pushes one value, which must stay on the stack while the builder is in use.
  explicit TextBuilder(lua_State* state);
  TextBuilder(const TextBuilder&) = delete;
  TextBuilder& operator=(const TextBuilder&) = delete;

  void reserve(size_t capacity);
  void append(std::string_view text);
  void append(char byte) { append(std::string_view(&byte, 1)); }
  // Pushes the text, and empties the builder.
  void push();
  // Empties the builder. The text is valid until the next change.
  std::string_view take() { return {data_, std::exchange(size_, 0)}; }

 private:
  lua_State* const state_;
  Budget& budget_;
  const int slot_;
  std::array<char, 256> small_;
  char* data_ = small_.data();
  size_t size_ = 0;
  size_t capacity_ = small_.size();
};

}  // namespace grey::resp::lua

#endif  // GREY_PLUGINS_API_RESP_LUA_TEXT_BUILDER_H_
