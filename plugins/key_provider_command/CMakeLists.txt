if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(key_provider_command LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED)
endif()

grey_add_plugin(key_provider_command ENTRY plugin.cc
  SOURCES child_process.cc command_provider.cc environment.cc environment_file.cc exposure.cc redaction.cc
          spawn_program.cc
  LIBRARIES ${CMAKE_DL_LIBS})

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_add_test(key_provider_command_test SOURCES command_provider_test.cc environment_test.cc
  LIBRARIES key_provider_command_objects grey::testkit)
grey_check_plugin(key_provider_command command=cat,${PROJECT_SOURCE_DIR}/tests/sdk/master_keys.txt)
