if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(transport_tls LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED COMPONENTS common credentials)
endif()

find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(OpenSSL 3.0 REQUIRED)
grey_add_plugin(transport_tls ENTRY plugin.cc
  SOURCES credential_files.cc failure_log.cc handshake_queue.cc newcomers.cc plain_connections.cc secure_stream.cc tls_context.cc tls_dial.cc
          tls_listener.cc tls_session.cc tls_transport.cc verified_streams.cc
  LIBRARIES grey::common grey::credentials OpenSSL::SSL Boost::json)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_add_test(transport_tls_test SOURCES secure_stream_test.cc tls_session_test.cc
  LIBRARIES transport_tls_objects grey_credentials_testing grey::testkit)
grey_check_plugin(transport_tls)
