# Data and plugin sources of earlier releases, on this build.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(name released_data released_plugins)
  add_test(NAME compat_${name}_test
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py --build-dir ${CMAKE_BINARY_DIR})
  set_tests_properties(compat_${name}_test PROPERTIES TIMEOUT 660 LABELS cluster)
endforeach()
