find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME configuration_docs
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/configuration_docs.py
                 ${CMAKE_BINARY_DIR} --check)
set_tests_properties(configuration_docs PROPERTIES LABELS docs)
add_test(NAME raft_docs COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/raft_docs.py)
set_tests_properties(raft_docs PROPERTIES LABELS docs)
add_test(NAME bug_classes_docs
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/bug_classes_docs.py
                 ${CMAKE_CTEST_COMMAND} ${CMAKE_BINARY_DIR})
set_tests_properties(bug_classes_docs PROPERTIES LABELS docs DEPENDS packages_build)  # that reconfigures the tree
add_test(NAME levels_docs COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/levels_docs.py)
set_tests_properties(levels_docs PROPERTIES LABELS docs)

function(grey_add_docs_test name script)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS docs TIMEOUT 660)
endfunction()
grey_add_docs_test(greyctl_docs greyctl_docs.py ${CMAKE_BINARY_DIR} --check)
grey_add_docs_test(metrics_docs metrics_docs.py ${CMAKE_BINARY_DIR} --check)
grey_add_docs_test(sdk_docs sdk_docs.py --check)
grey_add_docs_test(http_docs http_docs.py --check)
grey_add_docs_test(docs_links links.py)
grey_add_docs_test(docs_navigation navigation.py)
grey_add_docs_test(docs_checkers_test checkers_test.py)
grey_add_docs_test(docs_examples_test examples_test.py --build-dir ${CMAKE_BINARY_DIR})
# The examples do not retry, so they must not compete with other tests for the CPU.
grey_label_tests(serial docs_examples_test)
grey_test_needs(configuration_docs grey-config-reference)
grey_label_tests(quick docs_links docs_navigation http_docs)
