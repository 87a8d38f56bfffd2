// Pushes many strings in linear time, even if they are similar.
//
// Lua 5.1 interns every string, and hashes at most 32 bytes of it. URLs that differ only in a
// number can therefore share one chain of its string table, which each new one searches to the end.
// The library has no hook for that. This class records the full hashes of a long chain's strings,
// and hides the chain while Lua creates a string that cannot be in it.
#ifndef GREY_PLUGINS_API_RESP_LUA_STRING_PUSHER_H_
#define GREY_PLUGINS_API_RESP_LUA_STRING_PUSHER_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "lua/budget.h"

namespace grey::resp::lua {

// Nothing else may create a string between two calls of push().
class StringPusher {
 public:
  // Pushes one value, which must stay on the stack while the pusher is in use.
  explicit StringPusher(lua_State* state);
  StringPusher(const StringPusher&) = delete;
  StringPusher& operator=(const StringPusher&) = delete;

  // May collect garbage.
  void push(std::string_view text);

 private:
  bool is_known_to_be_new(std::string_view text, uint32_t hash);
  void record_chain(uint32_t hash);
  void reserve(size_t more);
  uint64_t* find(uint64_t fingerprint);
  // Returns false if it was there already. It needs a reserved place.
  bool insert(uint64_t fingerprint);

  lua_State* const state_;
  Budget& budget_;
  const int slot_;
  std::optional<bool> is_supported_;  // checked for the first long string
  uint32_t long_searches_ = 0;
  // A hash set in Lua's memory. It has one entry for each recorded chain, and one for each string
  // in such a chain.
  std::span<uint64_t> fingerprints_;
  size_t count_ = 0;
};

}  // namespace grey::resp::lua

#endif  // GREY_PLUGINS_API_RESP_LUA_STRING_PUSHER_H_
