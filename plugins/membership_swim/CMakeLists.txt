if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(membership_swim LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED)
endif()

find_package(OpenSSL 3.0 REQUIRED)
grey_add_plugin(membership_swim ENTRY plugin.cc
  SOURCES broadcast_queue.cc gossip_addresses.cc gossip_streams.cc message.cc seals.cc suspicion.cc swim_beliefs.cc swim_core.cc
          swim_membership.cc swim_receive.cc
  LIBRARIES OpenSSL::Crypto)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_add_test(membership_swim_test
  SOURCES broadcast_queue_test.cc member_test.cc message_test.cc seals_test.cc suspicion_test.cc
          swim_cluster_test.cc swim_core_test.cc swim_membership_test.cc
  LIBRARIES membership_swim_objects grey::testkit)
grey_check_plugin(membership_swim)
