# What is frozen of the SDK stays. tests/cluster/{plugins,archived_plugins}_test.py run the plugins in sdk-*/.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME frozen_sdk COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/abi_test.py)
set_tests_properties(frozen_sdk PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 600 LABELS unit)
add_test(NAME abi_checkers_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/checkers_test.py)
set_tests_properties(abi_checkers_test PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 1260 LABELS unit)
