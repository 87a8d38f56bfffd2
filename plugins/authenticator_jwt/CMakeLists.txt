if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(authenticator_jwt LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED COMPONENTS common)
endif()

find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(CURL 7.88 REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
grey_add_plugin(authenticator_jwt ENTRY plugin.cc
  SOURCES jose_encoding.cc jwt_authenticator.cc key_set.cc key_source.cc token_check.cc web_fetch.cc
  LIBRARIES grey::common OpenSSL::Crypto Boost::json ${CMAKE_DL_LIBS})
# Only its headers: the library is loaded when a URL is configured.
target_include_directories(authenticator_jwt_objects PRIVATE ${CURL_INCLUDE_DIRS})

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_add_test(authenticator_jwt_test SOURCES jwt_authenticator_test.cc token_check_test.cc
  LIBRARIES authenticator_jwt_objects grey::testkit)
