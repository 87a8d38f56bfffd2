find_package(OpenSSL REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(LUA REQUIRED IMPORTED_TARGET lua5.1-cjson lua5.1-bitop lua5.1)

add_library(api_resp_lua STATIC
  ../reply.cc ../scripting/script.cc
  base_library.cc bit_library.cc budget.cc compiler.cc coroutine_library.cc environment.cc
  from_resp.cc interpreter.cc json_decoder.cc json_library.cc math_library.cc pattern.cc
  pattern_functions.cc read_only.cc redis_library.cc shebang.cc stock_functions.cc
  string_library.cc string_pusher.cc table_library.cc text_builder.cc to_resp.cc)
target_include_directories(api_resp_lua PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_link_libraries(api_resp_lua PUBLIC grey::sdk PRIVATE OpenSSL::Crypto PkgConfig::LUA)
set_target_properties(api_resp_lua PROPERTIES CXX_VISIBILITY_PRESET hidden
                      VISIBILITY_INLINES_HIDDEN ON POSITION_INDEPENDENT_CODE ON)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_add_test(api_resp_lua_test
  SOURCES interpreter_test.cc sandbox_test.cc stock_comparison_test.cc
  LIBRARIES api_resp_lua PkgConfig::LUA)
