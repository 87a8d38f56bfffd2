# What is installed, judged by the distributions' own tools and on booted machines:
#   ctest --test-dir build/release -L packages
# The first of them makes the packages of two versions, in build/packages-tests.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
function(grey_add_packages_test name timeout)
  add_test(NAME packages_${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py ${ARGN})
  set_tests_properties(packages_${name} PROPERTIES LABELS packages TIMEOUT ${timeout} SKIP_RETURN_CODE 77
                       FIXTURES_REQUIRED packages COST 800)
endfunction()

add_test(NAME packages_build COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/built.py)
set_tests_properties(packages_build PROPERTIES LABELS packages TIMEOUT 1800 FIXTURES_SETUP packages)
grey_add_packages_test(rules 900)
grey_add_packages_test(plugin_author 2400)
grey_add_packages_test(plugin_package 900 $<TARGET_FILE:template_api>)
grey_add_packages_test(out_of_tree 1800)
grey_add_packages_test(life 1200)
grey_add_packages_test(archive 900)
grey_label_tests(extended packages_plugin_author packages_out_of_tree)

# Needs no packages.
add_test(NAME build_progress_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/progress_test.py)
set_tests_properties(build_progress_test PROPERTIES LABELS unit)
