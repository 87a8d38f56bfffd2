# Every build looks up the commit, and rewrites commit.cc only if the result has changed.
set(source ${CMAKE_CURRENT_BINARY_DIR}/commit.cc)
set(look_up ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} -DOUTPUT=${source}
            -P ${CMAKE_CURRENT_SOURCE_DIR}/write_commit.cmake)
add_custom_target(grey_commit_source COMMAND ${look_up} BYPRODUCTS ${source}
                  COMMENT "Looking up the commit" VERBATIM)
add_library(grey_commit STATIC ${source})
add_dependencies(grey_commit grey_commit_source)
set_target_properties(grey_commit PROPERTIES UNITY_BUILD OFF)

if(GREY_BUILD_TESTS)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME commit_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/commit_test.py)
  set_tests_properties(commit_test PROPERTIES LABELS unit TIMEOUT 300)
endif()
