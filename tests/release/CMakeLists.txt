# The other tests here need the release builds: tests/long.sh release
add_test(NAME release_sources_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/sources_test.py)
set_tests_properties(release_sources_test PROPERTIES LABELS packages TIMEOUT 120)
