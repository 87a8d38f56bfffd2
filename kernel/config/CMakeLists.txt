find_package(yaml-cpp REQUIRED)

add_library(greyd_config STATIC
  advertise_host.cc
  config.cc
  config_checks.cc
  config_error.cc
  config_keys.cc
  config_reader.cc
  config_reference.cc
  endpoint.cc
  environment.cc
  load_config.cc
  name_rule.cc
  named_addresses.cc
  plugin_options.cc
  suggestion.cc
  text_check.cc
  value_reader.cc
  yaml_tree.cc)
target_include_directories(greyd_config PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_link_libraries(greyd_config PRIVATE grey::common grey::credentials grey::sdk $<IF:$<TARGET_EXISTS:yaml-cpp::yaml-cpp>,yaml-cpp::yaml-cpp,yaml-cpp>)

add_executable(grey-config-reference config_reference_main.cc)
target_link_libraries(grey-config-reference PRIVATE greyd_config)

grey_add_test(config_test
  SOURCES
    advertise_host_test.cc
    config_checks_test.cc
    config_reader_test.cc
    config_reference_test.cc
    endpoint_test.cc
    environment_test.cc
    load_config_test.cc
    named_addresses_test.cc
    plugin_options_test.cc
    suggestion_test.cc
    text_check_test.cc
    value_reader_test.cc
    yaml_tree_test.cc
  LIBRARIES greyd_config)
if(GREY_BUILD_TESTS)
  target_compile_definitions(config_test PRIVATE
    GREY_CONFIG_TESTDATA="${CMAKE_CURRENT_SOURCE_DIR}/testdata"
    GREY_ANNOTATED_CONFIG="${CMAKE_CURRENT_SOURCE_DIR}/../../config/grey.yaml")
endif()
