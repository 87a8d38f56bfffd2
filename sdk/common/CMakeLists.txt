# Code shared by the kernel, the bundled plugins and greyctl.
# All headers but elf_reader.h and option_syntax.h are installed and must stay source-compatible.
find_package(Boost 1.81 REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
add_library(grey_common STATIC accounted_connection.cc base64.cc client_identity.cc elf_reader.cc
            memory_budget.cc pipeline_window.cc pipelined_connection.cc text.cc)
add_library(grey::common ALIAS grey_common)
target_include_directories(grey_common PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>)
target_link_libraries(grey_common PUBLIC grey::sdk PRIVATE $<BUILD_INTERFACE:Boost::headers> OpenSSL::Crypto)
set_target_properties(grey_common PROPERTIES CXX_VISIBILITY_PRESET hidden
                      VISIBILITY_INLINES_HIDDEN ON)
grey_add_test(common_test SOURCES common_test.cc memory_budget_test.cc pipeline_window_test.cc
  striped_mutex_test.cc
  LIBRARIES grey::common)
