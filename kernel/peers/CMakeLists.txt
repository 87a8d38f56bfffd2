add_library(greyd_peers STATIC callback.cc certificate_refusal.cc claims.cc frame.cc inbound_link.cc loop_links.cc outbound_link.cc peer_links.cc probe.cc
  relay_drain.cc relay_link.cc relay_message.cc relay_service.cc)
target_link_libraries(greyd_peers PUBLIC grey::sdk greyd_levels grey::common PRIVATE grey::credentials)
target_include_directories(greyd_peers PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/..)
grey_add_test(greyd_peers_test SOURCES claims_test.cc frame_test.cc member_certificate_test.cc peer_directory_test.cc peer_links_outsider_test.cc peer_links_test.cc probe_test.cc relay_test.cc renewal_test.cc
  LIBRARIES greyd_peers greyd_host grey::testkit)
# Real sockets and short real time-outs: by itself, not beside simulations that fill the machine.
grey_label_tests(serial greyd_peers_test)
