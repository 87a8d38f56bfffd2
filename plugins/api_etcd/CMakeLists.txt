if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(api_etcd LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED COMPONENTS common)
endif()

find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(OpenSSL 3.0 REQUIRED)
find_package(prometheus-cpp REQUIRED COMPONENTS core)
find_package(PkgConfig REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
find_package(ZLIB REQUIRED)
find_path(PROTOZERO_INCLUDE_DIR protozero/pbf_reader.hpp REQUIRED)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
  calls/*.cc http/*.cc locks/*.cc members/*.cc monitoring/*.cc ports/*.cc snapshot/*.cc wire/*.cc)
set(tests ${sources})
list(FILTER tests INCLUDE REGEX "_test\\.cc$")
list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
grey_add_plugin(api_etcd ENTRY plugin.cc SOURCES endpoint.cc etcd_api.cc member_directory.cc ${sources}
  LIBRARIES Boost::headers Boost::json OpenSSL::Crypto PkgConfig::NGHTTP2 ZLIB::ZLIB prometheus-cpp::core
    grey::common)
target_include_directories(api_etcd_objects SYSTEM PUBLIC ${PROTOZERO_INCLUDE_DIR})

if(NOT GREY_BUILD_TESTS)
  return()
endif()
# The fuzz targets use it too.
add_library(api_etcd_testing STATIC EXCLUDE_FROM_ALL testing/clients.cc testing/manual_host.cc
  testing/messages.cc testing/scripted_service.cc testing/test_server.cc)
target_link_libraries(api_etcd_testing PUBLIC api_etcd_objects grey::testkit ${CMAKE_DL_LIBS})
target_compile_options(api_etcd_testing PRIVATE $<$<NOT:$<CONFIG:Debug>>:-Og>)
grey_add_test(api_etcd_test SOURCES ${tests} LIBRARIES api_etcd_testing)
