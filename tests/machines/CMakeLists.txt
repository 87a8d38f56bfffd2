# Booted Debian machines, for tests of what is installed. The base system is made once and takes a minute or
# two. 77: machines cannot be booted here; the output says why.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME machine_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/machine_test.py)
set_tests_properties(machine_test PROPERTIES TIMEOUT 1200 SKIP_RETURN_CODE 77 LABELS machines COST 1000)
