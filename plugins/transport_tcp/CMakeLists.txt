if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(transport_tcp LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED)
endif()

grey_add_plugin(transport_tcp ENTRY plugin.cc SOURCES tcp_transport.cc)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_add_test(transport_tcp_test SOURCES tcp_transport_test.cc LIBRARIES transport_tcp_objects)
grey_check_plugin(transport_tcp)
