# greysim: whole clusters on the simulated host. See docs/testing.md.

# The plugins' entry points, each under a name of its own so that all fit into one program.
set(GREY_SIM_PLUGINS transport_tcp transport_tls storage_memory consensus_raft service_kv)
foreach(plugin ${GREY_SIM_PLUGINS})
  add_library(greysim_${plugin} OBJECT ../../plugins/${plugin}/plugin.cc)
  target_link_libraries(greysim_${plugin} PUBLIC ${plugin}_objects)
  target_compile_definitions(greysim_${plugin} PRIVATE
    grey_plugin_create=${plugin}_plugin_create grey_plugin_descriptor=${plugin}_plugin_descriptor)
endforeach()

add_library(greysim_checkers STATIC linearizability.cc pipeline_order.cc raft_judge.cc
  dependency_graph.cc serializability.cc change_log.cc lease_checker.cc watch_checker.cc)
target_link_libraries(greysim_checkers PUBLIC grey::sdk)

add_library(greysim_parts STATIC batch.cc cluster_operator.cc control_replay.cc coverage.cc members_judge.cc membership_control.cc nemesis.cc nemesis_kinds.cc nemesis_certificates.cc plugin_set.cc
  register_machine.cc sim_client.cc sim_cluster.cc sim_daemon.cc sim_daemon_serve.cc sim_run.cc sim_tls.cc sim_variety.cc spy_consensus.cc
  careless_operator.cc ledger_client.cc misreading_storage.cc nemesis_engine.cc operations_checker.cc pipeline_client.cc
  durable_engine.cc partial_faults.cc recovery_operator.cc sim_cluster_operations.cc
  backup_call.cc bank_workload.cc list_workload.cc txn_call.cc txn_clients.cc txn_faults.cc txn_observer.cc txn_sender.cc
  change_observer.cc change_workload.cc lease_call.cc lease_client.cc lock_contender.cc prefix_listing.cc
  served_time.cc shard_replay.cc watch_client.cc watch_clients.cc watch_stream.cc
  child_process.cc membership_checker.cc plugin_file.cc plugin_plan.cc plugin_probe.cc sim_daemon_plugins.cc)
target_link_libraries(greysim_parts PUBLIC greysim_checkers service_kv_objects greyd_peers grey::testkit_sim grey_credentials_testing
  PRIVATE greyd_plugin)
set(GREY_SIM_LIBRARIES greysim_parts
  greysim_transport_tcp greysim_transport_tls greysim_storage_memory greysim_consensus_raft greysim_service_kv)
find_package(mimalloc QUIET)
if(mimalloc_FOUND AND NOT GREY_SANITIZE)
  list(APPEND GREY_SIM_LIBRARIES mimalloc)
endif()

add_executable(greysim greysim.cc)
target_link_libraries(greysim PRIVATE ${GREY_SIM_LIBRARIES})
install(TARGETS greysim RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT dev)
if(NOT GREY_BUILD_TESTS)
  return()
endif()

# A greysim with one bug: `from` in one file of a plugin replaced by `to`. The changed object is linked
# before the library that holds the right one.
function(grey_add_sim_mutant name file from to)
  set(source ${CMAKE_CURRENT_SOURCE_DIR}/../../plugins/${file})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source})
  file(READ ${source} text)
  string(FIND "${text}" "${from}" found)
  if(found EQUAL -1)
    message(FATAL_ERROR "mutant ${name}: \"${from}\" does not stand in ${source}")
  endif()
  string(REPLACE "${from}" "${to}" text "${text}")
  file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc CONTENT "${text}" @ONLY)
  # What the bug leaves unused is not worth a warning.
  set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/${name}.cc PROPERTIES COMPILE_OPTIONS -w)
  add_executable(greysim_${name} greysim.cc ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc)
  target_link_libraries(greysim_${name} PRIVATE ${GREY_SIM_LIBRARIES})
endfunction()
grey_add_sim_mutant(commits_without_quorum consensus_raft/core/quorum.cc "return *wanted"
  "return *std::max_element(values->begin(), values->end())")
grey_add_sim_mutant(votes_for_stale_logs consensus_raft/core/candidate.cc
  "at_least_as_fresh(request.last, log_.last())" "true")

# Followers acknowledge what their disks have not synced yet, so clients are answered too early.
grey_add_sim_mutant(answers_before_sync consensus_raft/core/follower.cc
  "durable = std::min(log_.stable(), follower.verified)" "durable = follower.verified")
# Plain puts are answered before they are applied, and reads do not wait for that.
grey_add_sim_mutant(reads_what_is_applied consensus_raft/driver/group_replica.cc
  "read.index, applier_->applied()" "LogIndex(0), applier_->applied()")

# Within a joint configuration the incoming voters alone decide what is committed.
grey_add_sim_mutant(commits_by_one_half consensus_raft/core/leader.cc
  "quorum_value(configuration(), write_quorum_, stored, &scratch_)"
  "quorum_value(Configuration{.voters = configuration().voters}, write_quorum_, stored, &scratch_)")
# A slow disk is still writing the first record of a cluster when the next one is made.
grey_add_sim_mutant(mints_twice service_kv/cluster/genesis.cc "if (!saving_) save(mint());" "save(mint());")
# Whoever has a certificate of the authority may speak as any node.
grey_add_sim_mutant(compares_no_names ../kernel/peers/certificate_refusal.cc
  "if (grey::credentials::stands_for(names, {node_id, host}, peer_names))" "if (true)")
grey_add_sim_mutant(forgets_sessions service_kv/shard/sessions.cc
  "store(tag.client, &client);" "")
# How members come and go: a group's leader acts on the targets that happen to be at hand.
grey_add_sim_mutant(trusts_old_targets service_kv/control/keepers.cc
  "if (!terms.empty() && !query_.under_way()) {" "act(terms); if (false) {")
# A node founds at its start what the control state gives it, as if each group were only beginning.
grey_add_sim_mutant(opens_by_target service_kv/control/resident.cc
  "target.generation == 1 ?" "true ?")
grey_add_sim_mutant(lets_empty_replicas_vote service_kv/control/keeper.cc
  "if (!away && known->progress == ReplicaProgress::replicate && lacks <= kMaxLagOfNewVoter) {"
  "if (true) {")
grey_add_sim_mutant(removes_too_early service_kv/control/membership.cc
  "&& holds_nothing(*state, seen, number)" "")
# A node does not read a control state that arrives as a snapshot.
grey_add_sim_mutant(ignores_snapshots service_kv/shard/state_machine.cc
  "observer_->machine_applied(0);" "")
# Membership commands expel nodes that a quorum needs.
grey_add_sim_mutant(expels_needed_nodes service_kv/control/quorum_check.cc
  "if (check.safe()) return check;" "return {};")
# A retried write can overtake a later write to the same key.
grey_add_sim_mutant(reorders_pipelines service_kv/request/write_order.cc
  "bool WriteOrder::add(Operation* operation) {" "bool WriteOrder::add(Operation* operation) { return true;")

grey_add_sim_mutant(never_relays ../kernel/peers/loop_links.cc "if (may_be_network && !stopping_)" "if (false)")
grey_add_sim_mutant(ignores_slow_disks consensus_raft/driver/slow_disk_detector.cc "if (threshold_ns_ != 0)" "if (false)")

grey_add_test(greysim_checkers_test
  SOURCES linearizability_test.cc pipeline_order_test.cc raft_judge_test.cc serializability_test.cc
          lease_checker_test.cc watch_checker_test.cc
  LIBRARIES greysim_checkers)

find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(GREY_SIM_PLUGIN_FILES $<TARGET_FILE_DIR:consensus_raft>)
function(grey_add_sim_test name timeout)
  add_test(NAME ${name} COMMAND ${ARGN})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${timeout} LABELS sim)
endfunction()

grey_add_sim_test(sim_smoke 180 greysim --seeds 1..8 --nodes both)
grey_add_sim_test(sim_smoke_kv 180 greysim --seeds 1..4 --nodes both --target kv)
foreach(scenario careless recovery)
  grey_add_sim_test(sim_smoke_${scenario} 180
    greysim --seeds 1..4 --nodes both --target kv --scenario ${scenario})
endforeach()
# Of a seed whose clients hardly came to anything nothing is known.
grey_add_sim_test(sim_fails_below_its_minima 180
  greysim --seed 1 --min-operations 100000 --expect "operations came to an end")
grey_add_sim_test(sim_requires_marks 180 ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/require_marks_test.py $<TARGET_FILE:greysim>)
# Bugs made on purpose: a simulator that does not find them finds nothing.
set(GREY_SIM_LOST --expect "committed entry changed" --expect "not linearizable"
  --expect "two leaders in one term" --expect "not what was committed there")
grey_add_sim_test(sim_finds_lost_writes 300
  greysim --seeds 2150..2999 --nodes both --lying-disk ${GREY_SIM_LOST}
  --expect "a leader lacks committed entries")
foreach(mutant commits_without_quorum votes_for_stale_logs commits_by_one_half)
  grey_add_sim_test(sim_finds_${mutant} 300
    greysim_${mutant} --seeds 1..1000 --nodes both ${GREY_SIM_LOST}
    --expect "a leader lacks committed entries")
endforeach()
grey_add_sim_test(sim_finds_answers_before_sync 300
  greysim_answers_before_sync --seeds 750..2999 --nodes both ${GREY_SIM_LOST}
  --expect "a leader lacks committed entries")
grey_add_sim_test(sim_finds_reads_what_is_applied 300
  greysim_reads_what_is_applied --seeds 1..1000 --nodes both --expect "not linearizable")
grey_add_sim_test(sim_finds_forgets_sessions 300
  greysim_forgets_sessions --seeds 1..1000 --nodes both --target kv --clients keys --expect "not linearizable")
grey_add_sim_test(sim_smoke_tls 180 greysim --seeds 1..4 --nodes both --target both --tls)
grey_add_sim_test(sim_finds_compares_no_names 300
  greysim_compares_no_names --seeds 1..1000 --nodes both --tls --expect "though its certificate")
grey_add_sim_test(sim_finds_mints_twice 300
  greysim_mints_twice --seeds 1..1000 --nodes both --target kv --clients keys --expect "no cluster was formed")
grey_add_sim_test(sim_finds_trusts_old_targets 300
  greysim_trusts_old_targets --seeds 995..2999 --nodes both --target kv --clients keys --expect "went back to an older one")
grey_add_sim_test(sim_finds_opens_by_target 300
  greysim_opens_by_target --seeds 1..2000 --nodes both --target kv --clients keys --expect "is opened"
  --expect "does not settle" --expect "not live")
grey_add_sim_test(sim_finds_lets_empty_replicas_vote 300
  greysim_lets_empty_replicas_vote --seeds 1..2000 --nodes both --target kv --clients keys --expect "votes and has no data")
grey_add_sim_test(sim_finds_removes_too_early 300
  greysim_removes_too_early --seeds 1..2000 --nodes both --target kv --clients keys --expect "was called removed and still has")
grey_add_sim_test(sim_finds_ignores_snapshots 300
  greysim_ignores_snapshots --seeds 1..1000 --nodes both --target kv --clients keys --scenario careful
  --expect "stale control state" --expect "does not end" --expect "does not join")
grey_add_sim_test(sim_finds_expels_needed_nodes 300
  greysim_expels_needed_nodes --seeds 1..1000 --nodes 5 --target kv --clients keys --scenario careless
  --expect "a command destroyed a quorum")
grey_add_sim_test(sim_finds_reorders_pipelines 300
  greysim_reorders_pipelines --seeds 1..1000 --nodes both --target kv --clients keys --scenario fixed
  --expect "pipeline out of order")
foreach(mutant never_relays ignores_slow_disks)
  grey_add_sim_test(sim_finds_${mutant} 300
    greysim_${mutant} --seeds 1..100 --nodes both --target kv --clients keys --scenario fixed --expect "not live")
endforeach()

# The transaction, watch and lease mutants share one executable; see service_mutants.py.
cmake_path(SET GREY_SIM_SERVICE NORMALIZE ${CMAKE_CURRENT_SOURCE_DIR}/../../plugins/service_kv)
set(GREY_SIM_MUTATED shard/txn_handler.cc shard/state_machine.cc request/local_reader.cc request/txn_read.cc
  request/txn_resolver.cc request/txn_shared.cc txn/atomic_read.cc txn/coordinator.cc
  request/history_read.cc request/time_keeper.cc shard/keyspace.cc shard/snapshot.cc shard/sweep_handler.cc
  shard/txn_evaluation.cc watch/watch.cc watch/watch_catch_up.cc)
list(TRANSFORM GREY_SIM_MUTATED PREPEND ${GREY_SIM_SERVICE}/)
add_custom_command(OUTPUT service_mutants.cc DEPENDS service_mutants.py ${GREY_SIM_MUTATED}
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/service_mutants.py ${GREY_SIM_SERVICE} service_mutants.cc)
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/service_mutants.cc PROPERTIES COMPILE_OPTIONS -w)
add_executable(greysim_service_mutants greysim.cc ${CMAKE_CURRENT_BINARY_DIR}/service_mutants.cc)
target_link_libraries(greysim_service_mutants PRIVATE ${GREY_SIM_LIBRARIES})
function(grey_add_txn_mutant_test name nodes focus expected)
  grey_add_sim_test(sim_finds_${name} 300 greysim_service_mutants
    --seeds 1..500 --nodes ${nodes} --target kv --clients txn --focus ${focus} --expect ${expected})
  set_tests_properties(sim_finds_${name} PROPERTIES ENVIRONMENT GREY_SIM_MUTANT=${name})
endfunction()
foreach(mutant no_floor read_old_at_once snapshot_without_second_round)
  grey_add_txn_mutant_test(${mutant} both general "not serializable")
endforeach()
foreach(mutant shared_locks_let_writes_pass read_without_second_look forget_at_once snapshot_ignores_time
    time_goes_on_under_locks locks_join_overdue_keys)
  grey_add_txn_mutant_test(${mutant} both leases "not serializable")
endforeach()
grey_add_txn_mutant_test(foretell_ignores_locks both puts "not serializable")
grey_add_txn_mutant_test(no_forgotten_floor 5 outages "not serializable")
grey_add_txn_mutant_test(id_without_nonce both general "prepared twice")
grey_add_txn_mutant_test(resend_prepare both general "prepared twice")
# With no bug selected, so that it also shows that the executable fails only because of its bugs.
grey_add_sim_test(sim_smoke_txn 180 greysim_service_mutants --seeds 1..12 --nodes both --target kv --clients txn)

function(grey_add_watch_mutant_test name expected)
  grey_add_sim_test(sim_finds_${name} 300 greysim_service_mutants
    --seeds 1..500 --nodes both --target kv --clients watch --expect ${expected})
  set_tests_properties(sim_finds_${name} PROPERTIES ENVIRONMENT GREY_SIM_MUTANT=${name})
endfunction()
foreach(mutant token_too_high refused_batch_is_skipped listing_skips_changes trimming_is_silent
    snapshot_without_history sweep_without_event overwrite_without_expiry)
  grey_add_watch_mutant_test(${mutant} "missed")
endforeach()
foreach(mutant stamp_counts_outage sweep_ignores_keep_alives)
  grey_add_watch_mutant_test(${mutant} "ended early")
endforeach()
foreach(mutant sweep_ignores_expiry sweep_ignores_lease)
  grey_add_watch_mutant_test(${mutant} "swept without a lease")
endforeach()
grey_add_watch_mutant_test(guard_accepts_missing_key "fenced writes interleave")
grey_add_sim_test(sim_smoke_watch 180 greysim_service_mutants --seeds 1..30 --nodes both --target kv --clients watch
  --require-mark "sim: watch:" --require-mark "watch:" --require-mark "lease: a lease expires"
  --require-mark "lease: a shard learns" --require-mark "lease: a key of an ended lease")

# The same seed gives the same run to the last byte, twice, and with the plugins as shipped.
grey_add_sim_test(sim_determinism 180 ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/determinism_test.py $<TARGET_FILE:greysim> ${GREY_SIM_PLUGIN_FILES})

foreach(part Consensus Membership CommandLine)
  string(TOLOWER ${part} suffix)
  grey_add_sim_test(sim_given_plugins_${suffix} 300 ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/given_plugins_test.py ${part} greysim=$<TARGET_FILE:greysim>
    raft=$<TARGET_FILE:consensus_raft> single=$<TARGET_FILE:template_consensus>
    swim=$<TARGET_FILE:membership_swim> static=$<TARGET_FILE:template_membership>
    wrong_consensus=$<TARGET_FILE:wrong_consensus> wrong_membership=$<TARGET_FILE:wrong_membership>
    storage=$<TARGET_FILE:storage_memory>)
endforeach()
