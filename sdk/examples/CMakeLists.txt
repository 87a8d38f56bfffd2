# The examples are standalone projects. Their sources are installed; this file builds them only for the tests.
install(DIRECTORY audit_syslog consensus_libraft DESTINATION ${CMAKE_INSTALL_DATADIR}/grey/examples COMPONENT dev
        PATTERN build EXCLUDE)
if(NOT GREY_BUILD_TESTS)
  return()
endif()

add_library(audit_syslog MODULE audit_syslog/plugin.cc)
target_link_libraries(audit_syslog PRIVATE grey::sdk)
target_compile_options(audit_syslog PRIVATE -Og)  # compiles fastest
set_target_properties(audit_syslog PROPERTIES PREFIX "" CXX_VISIBILITY_PRESET hidden)

find_package(PkgConfig REQUIRED)
pkg_check_modules(LIBRAFT QUIET IMPORTED_TARGET raft=0.15.0)
if(NOT LIBRAFT_FOUND)
  foreach(test consensus_libraft_check consensus_libraft_sim cluster_libraft_test)
    add_test(NAME ${test} COMMAND sh -c "echo 'skipped: needs libraft-dev 0.15.0' && exit 77")
    set_tests_properties(${test} PROPERTIES SKIP_RETURN_CODE 77)
  endforeach()
  return()
endif()

# grey_add_plugin() would put it among the shipped plugins.
file(GLOB sources CONFIGURE_DEPENDS consensus_libraft/*.cc)
add_library(consensus_libraft MODULE ${sources})
target_link_libraries(consensus_libraft PRIVATE grey::sdk PkgConfig::LIBRAFT)
target_compile_options(consensus_libraft PRIVATE $<$<NOT:$<CONFIG:Debug>>:-Og>)  # compiles fastest
set_target_properties(consensus_libraft PROPERTIES PREFIX "" CXX_VISIBILITY_PRESET hidden)

grey_check_plugin(consensus_libraft log_size=64KiB)
add_test(NAME consensus_libraft_sim COMMAND greysim --seeds 1..4 --target both
         --consensus $<TARGET_FILE:consensus_libraft> --consensus-option log_size=4KiB)
set_tests_properties(consensus_libraft_sim PROPERTIES TIMEOUT 600 LABELS sim)
grey_test_needs(consensus_libraft_sim greysim consensus_libraft)

include(${PROJECT_SOURCE_DIR}/tests/cluster/harness.cmake)
grey_add_harness_test(cluster_libraft_test libraft_test.py LABELS cluster NEEDS consensus_libraft grey_judge)
set_tests_properties(cluster_libraft_test PROPERTIES
                     ENVIRONMENT_MODIFICATION PYTHONPATH=path_list_prepend:${PROJECT_SOURCE_DIR}/tests/cluster)
