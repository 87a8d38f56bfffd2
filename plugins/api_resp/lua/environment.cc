#include "lua/environment.h"

#include "lua/budget.h"
#include "lua/libraries.h"
#include "lua/read_only.h"
#include "lua/string_pusher.h"

namespace grey::resp::lua {
namespace {

// Pops a library, and makes its read-only view a global.
void publish_library(lua_State* state, const char* name) {
  make_read_only(state);
  lua_setglobal(state, name);
}

// Few scripts need these libraries, so they are loaded on first use.
bool push_lazy_library(lua_State* state, std::string_view name) {
  if (name == "bit") {
    push_bit_library(state);
  } else if (name == "cjson") {
    push_json_library(state);
  } else if (name == "math") {
    push_math_library(state, &context_of<RunContext>(state));
  } else if (name == "table") {
    push_table_library(state);
  } else {
    return false;
  }
  return true;
}

int find_missing_global(lua_State* state) {
  if (lua_isstring(state, 2) == 0) raise_error(state, "global names must be strings or numbers");
  const std::string_view name = text_at(state, 2);
  if (!push_lazy_library(state, name)) {
    raise_error(state, "Script attempted to access nonexistent global variable '%s'", name.data());
  }
  publish_library(state, name.data());
  lua_getglobal(state, name.data());
  return 1;
}

// getmetatable('') must not lead to the writable string library.
void hide_string_metatable(lua_State* state) {
  lua_pushliteral(state, "");
  lua_getmetatable(state, -1);
  lua_createtable(state, 0, 1);
  lua_getglobal(state, "string");
  lua_setfield(state, -2, "__index");
  make_read_only(state);
  lua_setfield(state, -2, "__metatable");
  lua_pop(state, 2);
}

}  // namespace

void push_environment(lua_State* state, RunContext* context) {
  push_base_library(state);
  push_coroutine_library(state);
  publish_library(state, "coroutine");
  push_string_library(state);
  publish_library(state, "string");
  hide_string_metatable(state);
  push_redis_library(state, context);
  publish_library(state, "redis");

  lua_createtable(state, 0, 1);
  set_function(state, "__index", find_missing_global, context);
  lua_setmetatable(state, -2);

  make_read_only(state);
  lua_pushvalue(state, -1);
  lua_setglobal(state, "_G");
}

void set_global_array(lua_State* state, const char* name, std::span<const Buffer> elements) {
  Budget& budget = Budget::of(state);
  StringPusher strings(state);
  lua_createtable(state, static_cast<int>(elements.size()), 0);
  int index = 0;
  for (const Buffer& element : elements) {
    budget.charge_bytes(state, element.size());
    strings.push(element.text());
    lua_rawseti(state, -2, ++index);
  }
  lua_setglobal(state, name);
  lua_pop(state, 1);
}

}  // namespace grey::resp::lua
