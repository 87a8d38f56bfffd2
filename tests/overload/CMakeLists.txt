# The completeness check and a sample of the entries; tests/long.sh runs them all.
grey_add_harness_test(overload_sample overload_test.py NEEDS template_api LABELS cluster serial long-sample)

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME overload_verdict_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/verdict_test.py)
set_tests_properties(overload_verdict_test PROPERTIES LABELS unit TIMEOUT 300)
