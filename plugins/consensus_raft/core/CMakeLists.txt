# The consensus core: no I/O, no threads, no clock. Include its headers as "core/...".
add_library(raft_core STATIC
  candidate.cc configuration.cc configuration_history.cc effects.cc follower.cc force.cc freshness.cc inflights.cc
  install.cc invariants.cc leader.cc liveness.cc log_view.cc membership.cc message_check.cc pending_proposals.cc
  progress.cc quorum.cc raft.cc raft_state.cc read_index.cc reads.cc recall.cc replication.cc
  restored_state.cc witness.cc write_tracker.cc)
target_link_libraries(raft_core PUBLIC grey::sdk)
target_include_directories(raft_core PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/..)
set_target_properties(raft_core PROPERTIES CXX_VISIBILITY_PRESET hidden
                      VISIBILITY_INLINES_HIDDEN ON POSITION_INDEPENDENT_CODE ON)

if(GREY_BUILD_TESTS)
  # A whole group on an in-memory network, for these tests and for the driver's.
  add_library(raft_core_testing STATIC testing/judge.cc testing/network.cc testing/stage.cc)
  target_link_libraries(raft_core_testing PUBLIC raft_core)

  grey_add_test(raft_core_test
    SOURCES bookkeeping_test.cc bug_classes_test.cc slow_votes_test.cc configuration_test.cc freshness_test.cc
            force_test.cc log_view_test.cc membership_test.cc message_check_test.cc network_test.cc
            progress_test.cc quiesce_test.cc quorum_test.cc raft_paper_test.cc recall_test.cc scenario_test.cc
            follower_read_test.cc failover_test.cc space_test.cc topologies_test.cc write_quorum_test.cc
    LIBRARIES raft_core_testing LABELS unit quick)
  target_compile_definitions(raft_core_test PRIVATE
    GREY_SCENARIOS="${CMAKE_CURRENT_SOURCE_DIR}/testing/scenarios")
endif()
