add_library(grey_testkit STATIC fake_files.cc fake_host.cc memory_net.cc text_config.cc)
add_library(grey::testkit ALIAS grey_testkit)
target_link_libraries(grey_testkit PUBLIC grey::sdk)
target_include_directories(grey_testkit PUBLIC
  $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>)

# The simulated host: one thread, virtual time, everything from one seed.
add_library(grey_testkit_sim STATIC
  sim/sim_clock.cc sim/sim_connection.cc sim/sim_disk.cc sim/sim_files.cc sim/sim_host.cc
  sim/sim_inode.cc sim/sim_loop.cc sim/sim_meter.cc sim/sim_net.cc sim/sim_network.cc
  sim/sim_node.cc sim/sim_plugin.cc sim/sim_process.cc sim/sim_stream.cc sim/sim_trace.cc
  sim/sim_world.cc)
add_library(grey::testkit_sim ALIAS grey_testkit_sim)
target_link_libraries(grey_testkit_sim PUBLIC grey::testkit PRIVATE ${CMAKE_DL_LIBS})
target_include_directories(grey_testkit_sim PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} PUBLIC
  $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>)
grey_add_test(testkit_sim_test
  SOURCES sim/sim_clock_test.cc sim/sim_disk_test.cc sim/sim_loop_test.cc sim/sim_net_test.cc
  LIBRARIES grey::testkit_sim)

grey_add_test(glue_server_test SOURCES glue_server_test.cc glue_api_test.cc fakes_test.cc
  LIBRARIES grey::testkit)
grey_add_test(fake_host_test SOURCES fake_host_test.cc ../template/api/plugin.cc
  LIBRARIES grey::testkit)

# What greyctl plugin test runs: judges a storage plugin of anybody's; grey_check_plugin() of GreyTest.cmake runs it on ours.
if(GREY_BUILD_TESTS OR GREY_BUILD_DEV)
  add_executable(greyd-plugin-check
    check/acquaintances.cc check/apart.cc check/chance.cc check/checks.cc check/command_line.cc
    check/contents.cc check/corruption.cc check/crashes.cc check/edges.cc check/engine.cc check/full_disk.cc check/greyd_run.cc
    check/kills.cc
    check/lent.cc check/lives.cc check/main.cc check/meeting.cc check/memberships.cc check/model.cc check/notes.cc
    check/report.cc check/servers.cc check/stage.cc check/starts.cc check/stream_end.cc check/sync_watch.cc check/transports.cc
    check/atomicity.cc check/failed_batch.cc check/syscall_hook.cc check/write_fault.cc
    check/api/admission_checks.cc check/api/connection.cc check/api/memory_checks.cc
    check/api/observed_node.cc check/api/samples.cc
    check/trial.cc check/trial_import.cc
    check/consensus/call_checks.cc check/consensus/calls.cc check/consensus/cluster.cc
    check/consensus/disk_checks.cc check/consensus/history.cc check/consensus/membership_checks.cc
    check/consensus/model_group.cc check/consensus/model_machine.cc check/consensus/model_snapshot.cc
    check/consensus/peer_links.cc check/consensus/random_check.cc check/consensus/replica.cc
    check/consensus/replication_checks.cc check/consensus/rules.cc
    check/authenticator/authenticator_checks.cc check/extension/extension_checks.cc
    check/key_provider/provider_checks.cc check/key_provider/provider_run.cc)
  find_package(Boost 1.81 REQUIRED COMPONENTS json)
  find_package(OpenSSL 3.0 REQUIRED)
  target_link_libraries(greyd-plugin-check PRIVATE grey::testkit grey::testkit_sim OpenSSL::SSL
                                                   grey_credentials_testing grey::cipher grey::common Boost::json)
  target_include_directories(greyd-plugin-check PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  # greyctl plugin test runs it.
  install(TARGETS greyd-plugin-check RUNTIME DESTINATION lib/grey COMPONENT dev)
endif()
