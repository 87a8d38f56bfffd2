# The checks that need no image and no control plane. tests/long.sh containers runs the others.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(run ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_mocked.py)
add_test(NAME container_scripts_test COMMAND ${run} script_test startup_test)
add_test(NAME helm_templates_test COMMAND ${run} --helm template_test values_test)
set_tests_properties(container_scripts_test helm_templates_test PROPERTIES
                     LABELS packages TIMEOUT 900 SKIP_RETURN_CODE 77)
