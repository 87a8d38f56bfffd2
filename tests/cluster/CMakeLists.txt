# Clusters of real greyd processes, driven by Python's standard library.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

# `alone`: it measures seconds, and loads the machine by itself. The time limit is longer than what the
# harness gives a program (WATCHDOG_S): that tells where the program stood.
function(grey_add_cluster_test name alone)
  add_test(NAME cluster_${name}_test
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py
                   --build-dir ${CMAKE_BINARY_DIR})
  set_tests_properties(cluster_${name}_test PROPERTIES TIMEOUT 660 RUN_SERIAL ${alone} LABELS "cluster"
                       SKIP_RETURN_CODE 77)
  if(alone)
    set_property(TEST cluster_${name}_test APPEND PROPERTY LABELS serial)
  endif()
endfunction()

add_library(slow_sync MODULE slow_sync.cc)
add_library(shifted_clock MODULE shifted_clock.cc)
add_library(loopback_names MODULE loopback_names.cc)

# These tests mostly wait, so they run beside others. Every other *_test.py runs alone.
set(parallel_tests archived_plugins doctor_bundle members returns gossip levels time_to_live probes company_certificates
    access_table access_isolation access_lifecycle diagnostics estimates lease_http watch_http watch_proxy coordination_cli clock_jump lost_history
    console_access console_cluster console_editing console_keys console_pages
    redis_differential redis_info redis_keyspace redis_order redis_pubsub redis_script
    assembled_node membership_example slow_request dashboard openapi openapi_responses resp_notifications)
file(GLOB scripts CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.py)
foreach(script IN LISTS scripts)
  string(REPLACE "_test.py" "" name ${script})
  if(name IN_LIST parallel_tests)
    grey_add_cluster_test(${name} OFF)
  else()
    grey_add_cluster_test(${name} ON)
  endif()
endforeach()
