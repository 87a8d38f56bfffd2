add_library(grey_sdk INTERFACE)
add_library(grey::sdk ALIAS grey_sdk)
target_include_directories(grey_sdk INTERFACE $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
                                              $<INSTALL_INTERFACE:include>)
target_compile_features(grey_sdk INTERFACE cxx_std_20)

add_subdirectory(backup)
add_subdirectory(cipher)
add_subdirectory(common)
add_subdirectory(credentials)
add_subdirectory(testkit)
add_subdirectory(examples)

if(GREY_BUILD_TESTS)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME sdk_c_header COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/c/make_header.py --check)
  set_tests_properties(sdk_c_header PROPERTIES LABELS tidy)
endif()

# The engine that strangers begin with is judged like ours.
if(GREY_BUILD_TESTS)
  find_package(SQLite3 REQUIRED)
  add_library(template_storage MODULE template/storage/database.cc template/storage/engine.cc
                                      template/storage/plugin.cc)
  target_link_libraries(template_storage PRIVATE grey::sdk SQLite3::SQLite3)
  set_target_properties(template_storage PROPERTIES PREFIX "" CXX_VISIBILITY_PRESET hidden)
  grey_check_plugin(template_storage)

  add_library(template_membership MODULE template/membership/plugin.cc)
  target_link_libraries(template_membership PRIVATE grey::sdk)
  set_target_properties(template_membership PROPERTIES PREFIX "" CXX_VISIBILITY_PRESET hidden)
  grey_check_plugin(template_membership)

  add_library(template_key_provider MODULE template/key_provider/plugin.cc)
  target_link_libraries(template_key_provider PRIVATE grey::sdk)
  set_target_properties(template_key_provider PROPERTIES PREFIX "" CXX_VISIBILITY_PRESET hidden)
  grey_check_plugin(template_key_provider source=${PROJECT_SOURCE_DIR}/tests/sdk/master_keys.txt)

  foreach(kind authenticator extension)
    add_library(template_${kind} MODULE template/${kind}/plugin.cc)
    target_link_libraries(template_${kind} PRIVATE grey::sdk)
    target_compile_options(template_${kind} PRIVATE -Og)  # compiles fastest
    set_target_properties(template_${kind} PROPERTIES PREFIX "" CXX_VISIBILITY_PRESET hidden)
    add_dependencies(template_${kind} product)  # its checks run in greyd
  endforeach()
  grey_check_plugin(template_authenticator --say example-key-for-alice
                    file=${CMAKE_CURRENT_SOURCE_DIR}/template/authenticator/keys.txt)
  grey_check_plugin(template_extension)

  add_library(template_consensus MODULE
              template/consensus/disk_watch.cc template/consensus/log_check.cc template/consensus/log_file.cc
              template/consensus/plugin.cc template/consensus/replica.cc)
  target_link_libraries(template_consensus PRIVATE grey::sdk)
  set_target_properties(template_consensus PROPERTIES PREFIX "" CXX_VISIBILITY_PRESET hidden)
  grey_check_plugin(template_consensus)
  add_test(NAME template_consensus_small_log_check
           COMMAND greyd-plugin-check --seed 1 $<TARGET_FILE:template_consensus> log_size=4KiB)
  set_tests_properties(template_consensus_small_log_check PROPERTIES TIMEOUT 600 LABELS unit)
  grey_test_needs(template_consensus_small_log_check greyd-plugin-check template_consensus)
endif()

# What greyctl plugin new begins with; in the build tree it stands where an installation has it.
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/share/grey)
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/template ${CMAKE_BINARY_DIR}/share/grey/plugin-template SYMBOLIC)

# What authors of plugins install: find_package(GreyDistributed) brings the targets grey::sdk,
# grey::testkit and grey::testkit_sim, and grey_add_plugin().
set(cmake_package lib/cmake/GreyDistributed)
set_target_properties(grey_sdk PROPERTIES EXPORT_NAME sdk)
set_target_properties(grey_testkit PROPERTIES EXPORT_NAME testkit)
set_target_properties(grey_testkit_sim PROPERTIES EXPORT_NAME testkit_sim)
install(TARGETS grey_sdk grey_testkit grey_testkit_sim EXPORT GreyDistributedTargets
        ARCHIVE DESTINATION lib/grey COMPONENT dev)
install(EXPORT GreyDistributedTargets NAMESPACE grey:: DESTINATION ${cmake_package} COMPONENT dev)
# Its optional components. The headers are listed by name because each one is supported permanently.
function(grey_install_component name)
  set_target_properties(grey_${name} PROPERTIES EXPORT_NAME ${name})
  install(TARGETS grey_${name} EXPORT GreyDistributed_${name} ARCHIVE DESTINATION lib/grey COMPONENT dev)
  install(EXPORT GreyDistributed_${name} NAMESPACE grey:: DESTINATION ${cmake_package} COMPONENT dev)
  list(TRANSFORM ARGN PREPEND ${name}/include/grey/${name}/ OUTPUT_VARIABLE headers)
  install(FILES ${headers} DESTINATION include/grey/${name} COMPONENT dev)
endfunction()
grey_install_component(backup format.h part.h reader.h slots.h staleness.h writer.h)
grey_install_component(common accounted_connection.h base64.h client_identity.h client_memory.h host_load.h kv_batching.h
  kv_quotas.h kv_ranges.h kv_rights.h memory_budget.h memory_hold.h new_group.h pipelined_connection.h snapshot_throttle.h storage_throttle.h
  striped_mutex.h text.h thread_priority.h control_characters.h kv_audit.h kv_backup_chains.h kv_retries.h
  keyspace_names.h kv_versioned.h reserved_keys.h startup_check.h txn_verbs.h)
grey_install_component(cipher fake_data_keys.h key_derivation.h record_cipher.h)
grey_install_component(credentials certificate.h credentials.h node_names.h trust.h)
include(CMakePackageConfigHelpers)
write_basic_package_version_file(GreyDistributedConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES cmake/GreyDistributedConfig.cmake cmake/GreyPlugin.cmake cmake/GreyBuildPackages.cmake cmake/plugin.exports
              ${CMAKE_CURRENT_BINARY_DIR}/GreyDistributedConfigVersion.cmake
        DESTINATION ${cmake_package} COMPONENT dev)
install(DIRECTORY include/grey testkit/include/grey DESTINATION include COMPONENT dev)
install(DIRECTORY template/ DESTINATION ${CMAKE_INSTALL_DATADIR}/grey/plugin-template COMPONENT dev
        USE_SOURCE_PERMISSIONS)
install(FILES c/example.c DESTINATION ${CMAKE_INSTALL_DATADIR}/grey/examples COMPONENT dev)
install(DIRECTORY ../plugins/storage_memory DESTINATION ${CMAKE_INSTALL_DATADIR}/grey/examples COMPONENT dev)
