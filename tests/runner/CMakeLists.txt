add_test(NAME runner_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/runner_test.py)
set_tests_properties(runner_test PROPERTIES LABELS unit TIMEOUT 600)
