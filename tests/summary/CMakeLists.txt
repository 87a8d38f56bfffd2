find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME summary_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/summary_test.py)
set_tests_properties(summary_test PROPERTIES LABELS unit)
