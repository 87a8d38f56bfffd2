if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(consensus_raft LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED COMPONENTS cipher common)
endif()

# Raft. core/ decides and does nothing, log/ keeps, driver/ connects both to the host.
add_subdirectory(core)

grey_add_plugin(consensus_raft
  ENTRY plugin.cc
  SOURCES
    log/batch.cc log/batch_writer.cc log/entry_carrier.cc log/entry_reader.cc log/entry_runs.cc
    log/lane.cc log/lane_metrics.cc log/lane_open.cc log/lane_recovery.cc log/lane_set.cc
    log/log_format.cc log/manifest.cc log/names.cc log/record.cc log/recovered_group.cc log/segment_keeper.cc
    log/segment_reclaimer.cc log/segment_scan.cc log/tail_record.cc log/tail_writer.cc
    driver/applier.cc driver/driver_metrics.cc driver/driver_options.cc driver/election_policy.cc
    driver/group_leadership.cc driver/group_membership.cc driver/group_replica.cc
    driver/group_snapshots.cc driver/group_status.cc driver/lane_liveness.cc driver/log_drops.cc driver/log_face.cc
    driver/loop_driver.cc driver/membership_change.cc driver/replica_rebuild.cc driver/recovery_face.cc
    driver/overfill_guard.cc driver/raft_consensus.cc driver/read_queue.cc driver/replay_position.cc
    driver/log_flusher.cc driver/restoration.cc driver/snapshot_limits.cc
    driver/snapshot_receiver.cc driver/snapshot_sender.cc driver/space_watch.cc driver/wire.cc
    driver/slow_disk_detector.cc driver/slow_disk_watch.cc log/lane_file_check.cc
    sharing/log_handle.cc sharing/loop_logs.cc sharing/loop_map.cc
    upkeep/lane_search.cc upkeep/lane_survey.cc upkeep/log_remains.cc upkeep/log_upkeep.cc upkeep/salt_search.cc
    log/encryption/lane_rewriter.cc log/encryption/run_cipher.cc log/encryption/segment_files.cc
    log/encryption/stray_files.cc driver/encryption_face.cc
  LIBRARIES grey::cipher grey::common raft_core)

if(GREY_BUILD_TESTS)
  # Several nodes in one thread: disk, links and clock are the test's.
  add_library(consensus_raft_testing STATIC testing/driver_fixture.cc testing/lane_fixture.cc
    testing/relay_group.cc testing/test_disk.cc testing/test_world.cc)
  target_link_libraries(consensus_raft_testing PUBLIC consensus_raft_objects GTest::gtest)

  grey_add_test(consensus_raft_log_test
    SOURCES log/lane_faults_test.cc log/lane_life_test.cc log/lane_set_test.cc log/lane_space_test.cc log/lane_test.cc
            log/lane_replay_test.cc log/names_test.cc log/recovered_group_test.cc log/replica_change_test.cc upkeep/lane_survey_test.cc
            sharing/log_handle_test.cc sharing/loop_map_test.cc log/encryption/encrypted_lane_test.cc
    LIBRARIES consensus_raft_testing LABELS unit quick)
  grey_add_test(consensus_raft_driver_test
    SOURCES driver/applier_test.cc driver/disk_faults_test.cc driver/driver_test.cc
            driver/hand_over_test.cc driver/install_test.cc driver/log_flusher_test.cc driver/lane_liveness_test.cc
            driver/lease_test.cc driver/membership_test.cc driver/peer_process_test.cc
            driver/quiesce_test.cc driver/restoration_test.cc driver/restored_copy_test.cc
            driver/lost_engine_test.cc driver/snapshot_limits_test.cc driver/snapshot_bounds_test.cc driver/snapshot_test.cc driver/catch_up_test.cc
            driver/overfill_guard_test.cc driver/replica_rebuild_test.cc driver/status_test.cc driver/wire_test.cc
            driver/slow_disk_detector_test.cc driver/write_quorum_test.cc driver/replay_position_test.cc
    LIBRARIES consensus_raft_testing)
  add_test(NAME consensus_raft_shared_lane_test COMMAND consensus_raft_driver_test)
  set_tests_properties(consensus_raft_shared_lane_test PROPERTIES LABELS "unit;gtest"
    ENVIRONMENT GREY_TEST_SHARED_LANE=1)
  grey_test_needs(consensus_raft_shared_lane_test consensus_raft_driver_test)
  grey_check_plugin(consensus_raft)
endif()
