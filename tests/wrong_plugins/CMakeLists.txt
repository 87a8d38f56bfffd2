# Plugins that are right, and the same with one thing wrong at a time: greyd-plugin-check has to tell.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_compile_options(-Og)  # compiles fastest
function(add_wrong_plugin name)
  add_library(${name} MODULE ${ARGN})
  target_link_libraries(${name} PRIVATE grey::sdk)
  set_target_properties(${name} PROPERTIES PREFIX "" CXX_VISIBILITY_PRESET hidden)
endfunction()
add_wrong_plugin(kept_storage kept_file.cc kept_partial.cc kept_storage.cc kept_plugin.cc)
target_link_libraries(kept_storage PRIVATE storage_memory_objects)
include(sqlite_mutants.cmake)
add_wrong_plugin(wrong_transport wrong_transport.cc)
add_wrong_plugin(wrong_membership wrong_membership.cc)
target_link_libraries(wrong_membership PRIVATE membership_swim_objects)
add_wrong_plugin(wrong_api wrong_api.cc)
add_wrong_plugin(wrong_key_provider wrong_key_provider.cc)
target_include_directories(wrong_key_provider PRIVATE ${PROJECT_SOURCE_DIR}/sdk/testkit/include)
add_test(NAME wrong_plugins_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/wrong_plugins_test.py
                 $<TARGET_FILE:greyd-plugin-check> $<TARGET_FILE:kept_storage> $<TARGET_FILE:wrong_transport>
                 $<TARGET_FILE:wrong_membership> $<TARGET_FILE:wrong_api> $<TARGET_FILE:wrong_key_provider>)
set_tests_properties(wrong_plugins_test PROPERTIES TIMEOUT 600 LABELS unit)
add_dependencies(wrong_api product)  # its check runs in greyd

add_wrong_plugin(template_api ${PROJECT_SOURCE_DIR}/sdk/template/api/plugin.cc)
add_wrong_plugin(binary_api binary_api.cc)
add_wrong_plugin(unprotected_api unprotected_api.cc)
set(api_protections ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/api_protections_test.py
    $<TARGET_FILE:greyd-plugin-check> $<TARGET_FILE:template_api> $<TARGET_FILE:unprotected_api>
    $<TARGET_FILE:wrong_api> $<TARGET_FILE:api_http> $<TARGET_FILE:binary_api>)
add_test(NAME api_protections_test COMMAND ${api_protections} Quick)
add_test(NAME api_protections_extended_test COMMAND ${api_protections} Extended)
set_tests_properties(api_protections_test api_protections_extended_test PROPERTIES TIMEOUT 600 LABELS unit)
grey_label_tests(extended api_protections_extended_test)

add_wrong_plugin(wrong_consensus wrong_consensus.cc)
target_link_libraries(wrong_consensus PRIVATE ${CMAKE_DL_LIBS})
include(log_mutants.cmake)
add_test(NAME wrong_consensus_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/wrong_consensus_test.py
                 $<TARGET_FILE:greyd-plugin-check> $<TARGET_FILE:wrong_consensus>
                 $<TARGET_FILE:consensus_raft> $<TARGET_FILE:template_consensus>)
set_tests_properties(wrong_consensus_test PROPERTIES TIMEOUT 600 LABELS unit)

add_wrong_plugin(wrong_authenticator wrong_authenticator.cc)
add_wrong_plugin(wrong_extension wrong_extension.cc)
add_test(NAME wrong_add_ons_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/wrong_add_ons_test.py
                 $<TARGET_FILE:greyd-plugin-check> $<TARGET_FILE:wrong_authenticator> $<TARGET_FILE:wrong_extension>)
set_tests_properties(wrong_add_ons_test PROPERTIES TIMEOUT 600 LABELS unit)
add_dependencies(wrong_extension product)  # the checks run in greyd
