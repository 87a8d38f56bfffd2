# grey_add_test(NAME  SOURCES a_test.cc ...  [LIBRARIES targets...]  [LABELS unit]  [TIMEOUT seconds])
# A GoogleTest program, run by ctest as one test. Nothing is built when GREY_BUILD_TESTS is off.
# Those labelled "asan" are also built by the target asan_tests, which is what the sanitizer build
# builds. TIMEOUT, 120 unless said, is for a build without sanitizers: with one it is ten times that.
if(GREY_BUILD_TESTS)
  find_package(GTest REQUIRED)
  add_custom_target(asan_tests)
  add_custom_target(gtests)  # all of these programs, which also have the label "gtest"
  # GoogleTest's headers take longer to read than most tests: they are compiled once, for all.
  file(WRITE ${CMAKE_BINARY_DIR}/grey_test_headers.cc "")
  add_executable(grey_test_headers ${CMAKE_BINARY_DIR}/grey_test_headers.cc)
  target_link_libraries(grey_test_headers PRIVATE GTest::gmock GTest::gtest_main)
  target_precompile_headers(grey_test_headers PRIVATE <gmock/gmock.h> <gtest/gtest.h>)
endif()

function(grey_add_test name)
  if(NOT GREY_BUILD_TESTS)
    return()
  endif()
  cmake_parse_arguments(ARG "" "TIMEOUT" "SOURCES;LIBRARIES;LABELS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE ${ARG_LIBRARIES} GTest::gmock GTest::gtest_main)
  set_target_properties(${name} PROPERTIES UNITY_BUILD OFF)  # test files reuse local names
  add_dependencies(gtests ${name})
  target_precompile_headers(${name} REUSE_FROM grey_test_headers)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # The first is for ccache. The others are false alarms of GCC 12 about std::string, which it
    # forgets to hide where a header was precompiled.
    target_compile_options(${name} PRIVATE -fpch-preprocess -Wno-array-bounds -Wno-restrict
                                           -Wno-stringop-overflow -Wno-stringop-overread)
  endif()
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 120)
  endif()
  if(GREY_SANITIZE)
    math(EXPR ARG_TIMEOUT "10 * ${ARG_TIMEOUT}")
  endif()
  if(NOT ARG_LABELS)
    set(ARG_LABELS unit)
  endif()
  add_test(NAME ${name} COMMAND ${name})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS "${ARG_LABELS};gtest")
  if("asan" IN_LIST ARG_LABELS)
    add_dependencies(asan_tests ${name})
  endif()
endfunction()

# grey_check_plugin(PLUGIN [words...])  Has greyd-plugin-check judge a plugin, with these words.
function(grey_check_plugin plugin)
  if(NOT GREY_BUILD_TESTS)
    return()
  endif()
  add_test(NAME ${plugin}_check
           COMMAND greyd-plugin-check --seed 1 $<TARGET_FILE:${plugin}> ${ARGN})
  set_tests_properties(${plugin}_check PROPERTIES TIMEOUT 600 LABELS unit)
endfunction()
