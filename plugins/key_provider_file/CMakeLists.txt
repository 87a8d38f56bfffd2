if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(key_provider_file LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED)
endif()

grey_add_plugin(key_provider_file ENTRY plugin.cc SOURCES exposure.cc file_provider.cc)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_add_test(key_provider_file_test SOURCES file_provider_test.cc
  LIBRARIES key_provider_file_objects grey::testkit)
grey_check_plugin(key_provider_file path=${PROJECT_SOURCE_DIR}/tests/sdk/master_keys.txt)
