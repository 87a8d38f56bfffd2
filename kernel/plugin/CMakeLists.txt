find_package(Boost 1.81 REQUIRED)

add_library(greyd_plugin STATIC
  blame.cc
  byte_source.cc
  composition.cc
  dependency_order.cc
  descriptor_check.cc
  file_trust.cc
  library.cc
  lifecycle.cc
  preflight.cc
  registry.cc)
target_link_libraries(greyd_plugin PUBLIC grey::sdk greyd_config
                      PRIVATE grey::common Boost::headers ${CMAKE_DL_LIBS})
target_include_directories(greyd_plugin PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/..)

if(GREY_BUILD_TESTS)
  add_subdirectory(testdata)
  grey_add_test(plugin_test
    SOURCES
      composition_test.cc
      dependency_order_test.cc
      descriptor_check_test.cc
      file_trust_test.cc
      library_test.cc
      lifecycle_test.cc
      preflight_test.cc
    LIBRARIES greyd_plugin)
  target_compile_definitions(plugin_test PRIVATE GREY_TEST_PLUGINS="${GREY_TEST_PLUGINS}")
  add_dependencies(plugin_test grey_test_plugins)
endif()
