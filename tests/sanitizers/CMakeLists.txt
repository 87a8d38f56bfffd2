# See README.md.
add_test(NAME sanitizer_groups_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/groups_test.py ${CMAKE_BINARY_DIR})
set_tests_properties(sanitizer_groups_test PROPERTIES LABELS unit DEPENDS packages_build)  # that reconfigures the tree
if(NOT GREY_SANITIZE)
  return()
endif()

add_executable(sanitizer_canary canary.cc)
add_test(NAME sanitizer_canary_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/canary_test.py
                                            $<TARGET_FILE:sanitizer_canary> ${GREY_SANITIZE})
foreach(engine rocksdb lmdb)
  grey_add_harness_test(sanitizer_cluster_${engine} cluster_test.py ARGS SanitizedCluster.test_${engine}
                        LABELS sanitizer serial)
endforeach()
