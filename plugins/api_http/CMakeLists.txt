if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(api_http LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED COMPONENTS common)
endif()

find_package(Boost 1.81 REQUIRED COMPONENTS json url)
file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cc)
set(tests ${sources})
list(FILTER tests INCLUDE REGEX "_test\\.cc$")
list(REMOVE_ITEM sources plugin.cc ${tests})
grey_add_plugin(api_http ENTRY plugin.cc SOURCES ${sources}
  LIBRARIES Boost::headers Boost::json Boost::url grey::common)
include(embed.cmake)
include(console.cmake)
include(openapi.cmake)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_add_test(api_http_test SOURCES ${tests} LIBRARIES api_http_objects grey::testkit)
