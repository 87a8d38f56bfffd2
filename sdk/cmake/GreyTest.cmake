# grey_add_test(NAME  SOURCES a_test.cc ...  [LIBRARIES targets...]  [LABELS unit]  [TIMEOUT seconds])
# A GoogleTest program, run by ctest as one test. Nothing is built when GREY_BUILD_TESTS is off.
# TIMEOUT, 300 unless said, is for a build without sanitizers or an emulator: with one it is ten times that.
if(GREY_BUILD_TESTS)
  find_package(GTest REQUIRED)
  add_custom_target(gtests)  # all of these programs, which also have the label "gtest"
endif()

# grey_pop_batch(LIST BATCH)  Moves the sources of one translation unit from the front of LIST to BATCH.
function(grey_pop_batch list_name batch_name)
  set(size 1)
  if(CMAKE_UNITY_BUILD)
    set(size ${CMAKE_UNITY_BUILD_BATCH_SIZE})
  endif()
  set(rest ${${list_name}})
  list(SUBLIST rest 0 ${size} front)
  list(REMOVE_ITEM rest ${front})
  set(${list_name} "${rest}" PARENT_SCOPE)
  set(${batch_name} "${front}" PARENT_SCOPE)
endfunction()

# grey_add_test_sources(TARGET sources...)  In a unity build, GreyTestBatch.cmake combines the *_test.cc files.
function(grey_add_test_sources target)
  set(single ${ARGN})
  set(batched ${ARGN})
  list(FILTER batched INCLUDE REGEX "_test\\.cc$")
  list(LENGTH batched count)
  if(CMAKE_UNITY_BUILD AND count GREATER 1)
    list(REMOVE_ITEM single ${batched})
    list(TRANSFORM batched PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
    set(script ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/GreyTestBatch.cmake)
    set(CMAKE_UNITY_BUILD_BATCH_SIZE 24)  # test files are larger than the product's
    set(number 0)
    while(batched)
      grey_pop_batch(batched batch)
      math(EXPR number "${number} + 1")
      set(output ${CMAKE_CURRENT_BINARY_DIR}/${target}_${number}.cc)
      add_custom_command(OUTPUT ${output} DEPENDS ${batch} ${script} VERBATIM
        COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} "-DSOURCES=${batch}" -DOUTPUT=${output} -P ${script})
      list(TRANSFORM batch REPLACE "(.*)/[^/]*$" "-iquote\\1" OUTPUT_VARIABLE includes)  # headers beside the tests
      list(PREPEND includes -iquote${CMAKE_CURRENT_SOURCE_DIR})
      list(REMOVE_DUPLICATES includes)
      set_source_files_properties(${output} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS "${includes}")
      target_sources(${target} PRIVATE ${output})
    endwhile()
  endif()
  target_sources(${target} PRIVATE ${single})
endfunction()

# grey_test_needs(TEST targets...)  Declares build outputs that the test uses, so that tests/run.sh can build
# only those. Files in its arguments or environment need no declaration, and the build directory as an
# argument implies the target `product`.
function(grey_test_needs test)
  foreach(target IN LISTS ARGN)
    set_property(TEST ${test} APPEND PROPERTY REQUIRED_FILES $<TARGET_FILE:${target}>)
  endforeach()
endfunction()

# grey_label_tests(LABEL tests...)  tests/README.md explains the labels.
function(grey_label_tests label)
  if(NOT GREY_BUILD_TESTS)
    return()
  endif()
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS ${label})
  if(label STREQUAL "serial")
    set_tests_properties(${ARGN} PROPERTIES RUN_SERIAL ON)
  elseif(label STREQUAL "compute")  # these get only idle CPU time
    set_tests_properties(${ARGN} PROPERTIES TIMEOUT 2400)
  endif()
endfunction()

function(grey_add_test name)
  if(NOT GREY_BUILD_TESTS)
    return()
  endif()
  cmake_parse_arguments(ARG "" "TIMEOUT" "SOURCES;LIBRARIES;LABELS" ${ARGN})
  add_executable(${name})
  grey_add_test_sources(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE ${ARG_LIBRARIES} GTest::gmock GTest::gtest_main)
  target_compile_options(${name} PRIVATE $<$<NOT:$<CONFIG:Debug>>:-Og>)  # compiles fastest
  add_dependencies(gtests ${name})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 300)
  endif()
  if(GREY_SANITIZE OR CMAKE_CROSSCOMPILING_EMULATOR)
    math(EXPR ARG_TIMEOUT "10 * ${ARG_TIMEOUT}")
  endif()
  if(NOT ARG_LABELS)
    set(ARG_LABELS unit)
  endif()
  add_test(NAME ${name} COMMAND ${name})
  grey_test_needs(${name} ${name})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS "${ARG_LABELS};gtest")
endfunction()

# grey_check_plugin(PLUGIN [words...])  Has greyd-plugin-check judge a plugin, with these words.
function(grey_check_plugin plugin)
  if(NOT GREY_BUILD_TESTS)
    return()
  endif()
  add_test(NAME ${plugin}_check
           COMMAND greyd-plugin-check --seed 1 $<TARGET_FILE:${plugin}> ${ARGN})
  set_tests_properties(${plugin}_check PROPERTIES TIMEOUT 600 LABELS unit)
  grey_test_needs(${plugin}_check greyd-plugin-check ${plugin})
endfunction()
