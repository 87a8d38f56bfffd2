# The runner behind tests/long.sh, with mocked commands.
add_test(NAME campaigns_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/campaigns_test.py)
set_tests_properties(campaigns_test PROPERTIES LABELS unit TIMEOUT 600)
