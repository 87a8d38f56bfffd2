if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 3.25)
  project(storage_memory LANGUAGES CXX)
  find_package(GreyDistributed REQUIRED)
endif()

grey_add_plugin(storage_memory ENTRY plugin.cc SOURCES memory_storage.cc memory_view.cc)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_check_plugin(storage_memory --volatile)
grey_add_test(storage_memory_test SOURCES memory_storage_test.cc
  LIBRARIES storage_memory_objects grey::testkit)
