find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME lint_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py)
set_tests_properties(lint_test PROPERTIES LABELS tidy TIMEOUT 300)
