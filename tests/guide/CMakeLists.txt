# Runs the commands of the operator's pages on booted machines; about eight minutes.
# 77: machines cannot be booted here; the output says why.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME guide_blocks_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/blocks_test.py)
set_tests_properties(guide_blocks_test PROPERTIES LABELS unit)
add_test(NAME guide COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run.py
                            --packages ${CMAKE_SOURCE_DIR}/build/packages-tests/this
                            ${CMAKE_SOURCE_DIR}/docs/deployment.md ${CMAKE_SOURCE_DIR}/docs/upgrade-notes.md
                            ${CMAKE_SOURCE_DIR}/docs/security.md ${CMAKE_SOURCE_DIR}/docs/backups.md
                            ${CMAKE_SOURCE_DIR}/docs/repair.md ${CMAKE_SOURCE_DIR}/docs/operations.md)
set_tests_properties(guide PROPERTIES TIMEOUT 2400 SKIP_RETURN_CODE 77 LABELS guide FIXTURES_REQUIRED packages
                     COST 900)
add_test(NAME guide_vault COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/vault_test.py
                                  --packages ${CMAKE_SOURCE_DIR}/build/packages-tests/this)
set_tests_properties(guide_vault PROPERTIES TIMEOUT 1800 SKIP_RETURN_CODE 77 LABELS "guide;rotating"
                     FIXTURES_REQUIRED packages)
