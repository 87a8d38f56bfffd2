# greysim: whole clusters on the simulated host. See README.md.

# The plugins' entry points, each under a name of its own so that all fit into one program.
set(GREY_SIM_PLUGINS transport_tcp transport_tls storage_memory consensus_raft service_kv)
foreach(plugin ${GREY_SIM_PLUGINS})
  add_library(greysim_${plugin} OBJECT ../../plugins/${plugin}/plugin.cc)
  target_link_libraries(greysim_${plugin} PUBLIC ${plugin}_objects)
  target_compile_definitions(greysim_${plugin} PRIVATE
    grey_plugin_create=${plugin}_plugin_create grey_plugin_descriptor=${plugin}_plugin_descriptor)
endforeach()

add_library(greysim_checkers STATIC linearizability.cc pipeline_order.cc raft_judge.cc
  dependency_graph.cc serializability.cc change_log.cc lease_checker.cc watch_checker.cc combined/redis_checker.cc)
target_include_directories(greysim_checkers PUBLIC .)
target_link_libraries(greysim_checkers PUBLIC grey::sdk)

add_library(greysim_parts STATIC batch.cc cluster_operator.cc control_replay.cc coverage.cc members_judge.cc membership_control.cc nemesis.cc nemesis_kinds.cc nemesis_certificates.cc plugin_set.cc
  register_machine.cc sim_client.cc sim_cluster.cc sim_daemon.cc sim_daemon_serve.cc sim_run.cc sim_tls.cc sim_variety.cc spy_consensus.cc
  careless_operator.cc ledger_client.cc misreading_storage.cc nemesis_engine.cc operations_checker.cc pipeline_client.cc
  durable_engine.cc fault_free_cluster.cc partial_faults.cc recovery_operator.cc sim_cluster_operations.cc stranded_members.cc
  backup_call.cc bank_workload.cc list_workload.cc txn_call.cc txn_clients.cc txn_faults.cc txn_observer.cc txn_sender.cc
  change_observer.cc change_workload.cc lease_call.cc lease_client.cc lock_contender.cc prefix_listing.cc
  served_time.cc shard_replay.cc watch_client.cc watch_clients.cc watch_stream.cc combined/folder_lister.cc
  combined/add_on_plugins.cc combined/feed_checker.cc
  child_process.cc membership_checker.cc plugin_file.cc plugin_plan.cc plugin_probe.cc sim_daemon_plugins.cc
  sweep_checker.cc combined/redis_call.cc combined/redis_workload.cc combined/token_operator.cc
  combined/quota_operator.cc combined/backup_agent.cc combined/cut_recorder.cc combined/retry_workload.cc
  split/repeated_writes.cc split/split_checker.cc split/split_faults.cc split/split_operator.cc run_report.cc rolling_restart.cc
  keyspace/keyspace_call.cc keyspace/keyspace_model.cc keyspace/keyspace_truth.cc keyspace/keyspace_watcher.cc
  keyspace/keyspace_workload.cc keyspace/keyspace_restorer.cc keyspace/history_checker.cc combined/upgrade_operator.cc
  keyspace/keyspace_candidate.cc keyspace/keyspace_lister.cc keyspace/lease_limit_client.cc keyspace/range_deleter.cc
  focused_faults.cc encryption/disk_search.cc encryption/encryption_operator.cc
  rebuild/rebuild_checker.cc rebuild/rebuild_script.cc restore/restored_keys.cc)
target_link_libraries(greysim_parts PUBLIC greysim_checkers service_kv_objects greyd_peers grey::testkit_sim grey_credentials_testing
  PRIVATE grey::cipher grey_commit greyd_levels greyd_plugin greyctl_chain)
set_source_files_properties(sim_tls.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)  # configures OpenSSL's headers
set(GREY_SIM_LIBRARIES greysim_parts
  greysim_transport_tcp greysim_transport_tls greysim_storage_memory greysim_consensus_raft greysim_service_kv)
find_package(mimalloc QUIET)
if(mimalloc_FOUND AND NOT GREY_SANITIZE)
  list(APPEND GREY_SIM_LIBRARIES mimalloc)
endif()

add_library(greysim_main OBJECT greysim.cc traffic.cc)
target_link_libraries(greysim_main PRIVATE greysim_parts)
target_compile_definitions(greysim_main PRIVATE GREY_VERSION="${PROJECT_VERSION}")
add_executable(greysim $<TARGET_OBJECTS:greysim_main>)
target_link_libraries(greysim PRIVATE ${GREY_SIM_LIBRARIES})
install(TARGETS greysim RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT dev)
if(NOT GREY_BUILD_TESTS)
  return()
endif()

grey_add_test(greysim_checkers_test
  SOURCES linearizability_test.cc pipeline_order_test.cc raft_judge_test.cc serializability_test.cc
          lease_checker_test.cc watch_checker_test.cc combined/redis_checker_test.cc
  LIBRARIES greysim_checkers)

find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(GREY_SIM_PLUGIN_FILES $<TARGET_FILE_DIR:consensus_raft>)
# Finding these takes many seeds, so they run only with --long. The others rotate through CI.
set(GREY_SIM_RARE_MUTANTS expired_key_hides_folder opens_by_target split_reorders_writes)
include(mutants.cmake)

function(grey_add_sim_test name program)
  add_test(NAME ${name} COMMAND ${program} ${ARGN})
  grey_label_tests(sim ${name})
  grey_label_tests(compute ${name})
  if(TARGET ${program})
    grey_test_needs(${name} ${program})
  endif()
endfunction()

# Splits would only make most searches slower. A later --splits overrides this one.
function(grey_add_mutant_test name)
  grey_add_sim_test(sim_finds_${name} greysim_mutants --splits never ${ARGN})
  if(name IN_LIST GREY_SIM_RARE_MUTANTS)
    grey_label_tests(extended sim_finds_${name})
  else()
    grey_label_tests(rotating sim_finds_${name})
  endif()
  set_tests_properties(sim_finds_${name} PROPERTIES ENVIRONMENT GREY_SIM_MUTANT=${name})
endfunction()

grey_add_sim_test(sim_smoke greysim --seeds 1..8 --nodes both)
grey_add_sim_test(sim_smoke_kv greysim --seeds 1..4 --nodes both --target kv)
foreach(scenario careless recovery)
  grey_add_sim_test(sim_smoke_${scenario}
    greysim --seeds 1..4 --nodes both --target kv --scenario ${scenario})
endforeach()
grey_add_sim_test(sim_rolling_restart greysim --seeds 1..20 --nodes both --target kv --scenario rolling)
# Nine founders: two start without a replica of the control group, and the run fails unless they get one.
grey_add_sim_test(sim_traffic greysim traffic --nodes 9 --shards 8 --loops 2 --requests 500)
add_subdirectory(budget)
# Of a seed whose clients hardly came to anything nothing is known.
grey_add_sim_test(sim_fails_below_its_minima
  greysim --seed 1 --min-operations 100000 --expect "operations came to an end")
grey_add_sim_test(sim_requires_marks ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/require_marks_test.py $<TARGET_FILE:greysim>)
# Bugs made on purpose: a simulator that does not find them finds nothing.
set(GREY_SIM_LOST --expect "committed entry changed" --expect "not linearizable"
  --expect "two leaders in one term" --expect "not what was committed there")
grey_add_sim_test(sim_finds_lost_writes
  greysim --seeds 2885..4999 --nodes both --lying-disk ${GREY_SIM_LOST}
  --expect "a leader lacks committed entries")
grey_label_tests(extended sim_finds_lost_writes)
foreach(mutant commits_without_quorum votes_for_stale_logs commits_by_one_half)
  grey_add_mutant_test(${mutant}
    --seeds 1..1000 --nodes both ${GREY_SIM_LOST}
    --expect "a leader lacks committed entries")
endforeach()
grey_add_mutant_test(answers_before_sync
  --seeds 750..2999 --nodes both ${GREY_SIM_LOST}
  --expect "a leader lacks committed entries")
grey_add_mutant_test(reads_what_is_applied
  --seeds 1..1000 --nodes both --expect "not linearizable")
grey_add_mutant_test(forgets_sessions
  --seeds 1..1000 --nodes both --target kv --clients keys --expect "not linearizable")
grey_add_sim_test(sim_smoke_tls greysim --seeds 1..4 --nodes both --target both --tls)
grey_add_mutant_test(compares_no_names
  --seeds 1..1000 --nodes both --tls --expect "though its certificate")
grey_add_mutant_test(mints_twice
  --seeds 1..1000 --nodes both --target kv --clients keys --expect "no cluster was formed")
grey_add_mutant_test(opens_by_target
  --seeds 1..2000 --nodes both --target kv --clients keys --expect "is opened"
  --expect "does not settle" --expect "not live")
grey_add_mutant_test(lets_empty_replicas_vote
  --seeds 1..2000 --nodes both --target kv --clients keys --expect "votes and has no data")
grey_add_mutant_test(removes_too_early
  --seeds 1..2000 --nodes both --target kv --clients keys --expect "was called removed and still has")
grey_add_mutant_test(ignores_snapshots
  --seeds 1..1000 --nodes both --target kv --clients keys --scenario careful
  --expect "stale control state" --expect "does not end" --expect "does not join")
grey_add_mutant_test(expels_needed_nodes
  --seeds 1..1000 --nodes 5 --target kv --clients keys --scenario careless
  --expect "a command destroyed a quorum")
grey_add_mutant_test(reorders_pipelines
  --seeds 1..1000 --nodes both --target kv --clients keys --scenario fixed
  --expect "pipeline out of order")
foreach(mutant never_relays ignores_slow_disks)
  grey_add_mutant_test(${mutant}
    --seeds 1..100 --nodes both --target kv --clients keys --scenario fixed --expect "not live")
endforeach()

function(grey_add_txn_mutant_test name nodes focus expected)
  grey_add_mutant_test(${name}
    --seeds 1..500 --nodes ${nodes} --target kv --clients txn --focus ${focus} --expect ${expected})
endfunction()
foreach(mutant no_floor read_old_at_once snapshot_without_second_round)
  grey_add_txn_mutant_test(${mutant} both general "not serializable")
endforeach()
foreach(mutant shared_locks_let_writes_pass read_without_second_look forget_at_once snapshot_ignores_time
    time_goes_on_under_locks locks_join_overdue_keys)
  grey_add_txn_mutant_test(${mutant} both leases "not serializable")
endforeach()
foreach(mutant members_miss_earlier_writes aborted_member_writes batch_repeats_serials batch_forgets_sessions
    member_in_doubt_runs_again)
  grey_add_txn_mutant_test(${mutant} both general "not serializable")
endforeach()
foreach(mutant members_share_a_revision revisions_precede_the_hold)
  grey_add_mutant_test(${mutant} --seeds 1..200 --nodes both --target kv --clients combined --expect "revision")
endforeach()
grey_add_txn_mutant_test(batch_mixes_homes both general "foreign home")
grey_add_txn_mutant_test(foretell_ignores_locks both puts "not serializable")
grey_add_txn_mutant_test(no_forgotten_floor 5 outages "not serializable")
grey_add_txn_mutant_test(id_without_nonce both general "prepared twice")
grey_add_txn_mutant_test(resend_prepare both general "prepared twice")
grey_add_sim_test(sim_smoke_txn greysim --seeds 1..12 --nodes both --target kv --clients txn)
# With no bug selected, these show that the executable fails only because of its bugs.
grey_add_sim_test(sim_finds_no_bug_without_a_mutant greysim_mutants --seeds 1..3 --nodes both --target kv --clients txn)
grey_label_tests(rotating sim_finds_no_bug_without_a_mutant)
grey_add_sim_test(sim_smoke_mutants greysim_mutants --seeds 1..12 --nodes both --target kv --clients combined)
grey_test_needs(sim_smoke_mutants api_resp)
grey_label_tests(extended sim_smoke_mutants)

function(grey_add_watch_mutant_test name expected)
  grey_add_mutant_test(${name}
    --seeds 1..500 --nodes both --target kv --clients watch --expect ${expected})
endfunction()
foreach(mutant token_too_high refused_batch_is_skipped listing_skips_changes trimming_is_silent
    snapshot_without_history sweep_without_event overwrite_without_expiry)
  grey_add_watch_mutant_test(${mutant} "missed")
endforeach()
grey_add_mutant_test(joint_poll_skips_parts
  --seeds 1..1000 --nodes both --target kv --clients watch --expect "missed" --expect "behind_ms")
foreach(mutant stamp_counts_outage sweep_ignores_keep_alives)
  grey_add_watch_mutant_test(${mutant} "ended early")
endforeach()
foreach(mutant sweep_ignores_expiry sweep_ignores_lease)
  grey_add_watch_mutant_test(${mutant} "swept without a lease")
endforeach()
grey_add_watch_mutant_test(guard_accepts_missing_key "fenced writes interleave")
grey_add_sim_test(sim_smoke_watch greysim --seeds 1..30 --nodes both --target kv --clients watch
  --require-mark "sim: watch:" --require-mark "watch:" --require-mark "lease: a lease expires"
  --require-mark "lease: a shard learns" --require-mark "lease: a key of an ended lease")

function(grey_add_combined_mutant_test name expected)
  grey_add_mutant_test(${name}
    --seeds 1..500 --nodes both --target kv --clients combined --expect ${expected} ${ARGN})
  grey_test_needs(sim_finds_${name} api_resp)
endfunction()
grey_add_combined_mutant_test(merges_watched_writes "hidden from watchers")
foreach(mutant scan_misses_writes view_misses_writes write_overtakes cache_misses_writes
    cache_outlives_data loses_refused_writes omits_erases)
  grey_add_combined_mutant_test(hot_${mutant} "differ" --expect "missed" --expect "not serializable")
endforeach()
grey_add_combined_mutant_test(hot_pending_counts_as_durable "not live")
grey_add_combined_mutant_test(ttl_starts_at_prepare "started before its write")
grey_add_combined_mutant_test(expired_key_hides_folder "a listing of folders" --seeds 270..999)
foreach(mutant folders_pass_unread_shard folders_repeat)
  grey_add_combined_mutant_test(${mutant} "a listing of folders")
endforeach()
grey_add_combined_mutant_test(revoke_needs_coordinator "left unfinished")
foreach(mutant journal_omits_touches increment_omits_locks ages_leased_keys journal_skips_when_full)
  grey_add_combined_mutant_test(${mutant} "restore point differs")
endforeach()
grey_add_combined_mutant_test(trims_unstored_point "restore point has a gap")
grey_add_combined_mutant_test(accepts_broken_hold "not of one instant")
grey_add_combined_mutant_test(probe_ignores_writes "restore point misses a change")
grey_add_combined_mutant_test(recalls_no_results "returns no sum")
grey_add_combined_mutant_test(keyspace_lacks_old_versions "the model has another result")
grey_add_combined_mutant_test(keyspace_hides_own_writes "the model has another result")
grey_add_combined_mutant_test(keyspace_expires_silently "miscounts its keys")
grey_add_combined_mutant_test(keyspace_split_drops_history "keyspace" --splits always)
grey_add_combined_mutant_test(keyspace_index_keeps_keys "key index")
grey_add_combined_mutant_test(keyspace_outgrows_limit "exceeds its limit after a write")
grey_add_combined_mutant_test(keyspace_erases_visible_revision "has wrong events")
grey_add_combined_mutant_test(watch_skips_erased_deletion "has wrong events" --seeds 7001..7500)
grey_add_combined_mutant_test(watch_skips_old_version "has wrong events" --seeds 7001..7500)
grey_add_combined_mutant_test(keyspace_never_repeats_write "valid keyspace request was rejected")
grey_add_sim_test(sim_smoke_combined greysim --seeds 1..20 --nodes both --target kv --clients combined
  --require-mark "sim: combined:" --require-mark "sim: loops:"
  --require-mark "keyspace: a key" --require-mark "keyspace: a read" --require-mark "keyspace: a write"
  --require-mark "keyspace: a watch reads"
  --require-mark "keyspace: history is compacted by size" --require-mark "sim: keyspace: a restore")
grey_test_needs(sim_smoke_combined api_resp)

grey_add_sim_test(sim_smoke_encryption greysim --seeds 1..10 --nodes both --encryption
  --require-mark "encryption: sim:" --require-mark "encryption: a " --require-mark "encryption: entries are")
grey_add_sim_test(sim_smoke_encryption_kv greysim --seeds 1..3 --nodes both --target kv --clients combined --encryption)
grey_test_needs(sim_smoke_encryption_kv api_resp)
grey_add_mutant_test(keeps_outdated_bytes --seeds 1..100 --nodes both --encryption --expect "has unreported")

# Only seeds from 1000 on have requests of several steps. A later --seeds overrides the first.
grey_add_combined_mutant_test(delete_step_takes_new_keys "takes the wrong key" --seeds 1057..1500)
grey_add_combined_mutant_test(delete_step_skips_keys "a large delete leaves keys" --seeds 1057..1500)
grey_add_combined_mutant_test(list_ends_after_a_part "a list differs" --seeds 1057..1500)
grey_add_combined_mutant_test(census_counts_nothing "max_leases" --seeds 1002..1500)
grey_add_combined_mutant_test(lease_lists_no_keys "keys lack" --seeds 1002..1500)
grey_add_combined_mutant_test(snapshot_lacks_leases "the wrong leases" --seeds 1002..1500)
grey_add_combined_mutant_test(lock_ignores_creation_order "out of turn" --seeds 1002..1500)
grey_add_sim_test(sim_smoke_steps greysim --seeds 1057..1064 --nodes both --target kv --clients combined
  --require-mark "sim: keyspace: steps:")
grey_test_needs(sim_smoke_steps api_resp)

# Only seeds above 4000 start from a backup.
grey_add_combined_mutant_test(restored_gets_are_provisional "a restored key is wrong" --seeds 4006..4200)
grey_add_combined_mutant_test(restored_views_are_provisional "a restored key is wrong" --seeds 4006..4200
  --splits always --expect "a fork differs" --expect "a restore point")
grey_add_sim_test(sim_smoke_restored greysim --seeds 4006..4009 --nodes both --target kv --clients combined
  --require-mark "sim: restore: a restored key")
grey_test_needs(sim_smoke_restored api_resp)
grey_add_sim_test(sim_smoke_quiet_keys greysim --seeds 7001..7006 --nodes both --target kv --clients combined
  --require-mark "keyspace: a watch")
grey_test_needs(sim_smoke_quiet_keys api_resp)
grey_add_sim_test(sim_smoke_add_ons greysim --seeds 6001..6004 --nodes both --target kv --clients combined
  --require-mark "sim: add-ons:")
grey_test_needs(sim_smoke_add_ons api_resp)

# The arguments after `clients` are the violations that count as finding the bug.
function(grey_add_split_mutant_test name first_seed clients)
  list(TRANSFORM ARGN PREPEND "--expect;")
  grey_add_mutant_test(split_${name} --seeds ${first_seed}..2999 --nodes both --target kv
    --clients ${clients} --scenario fixed --splits always ${ARGN})
  grey_test_needs(sim_finds_split_${name} api_resp)
endfunction()
grey_add_split_mutant_test(commits_early 1 watch "committed too early")
grey_add_split_mutant_test(applies_after_seal 4 watch "two groups serve a slot")
grey_add_split_mutant_test(foretells_behind_seal 1 keys "pipeline out of order" "not linearizable")
grey_add_split_mutant_test(journal_omits_erases 1 watch "a child differs")
grey_add_split_mutant_test(restarts_revisions 1 watch "a revision falls")
grey_add_split_mutant_test(founds_without_fork 1 watch "a fork differs")
grey_add_split_mutant_test(forks_from_later_state 1 watch "a fork differs")
grey_add_split_mutant_test(forgets_sessions 1 watch "written twice")
grey_add_split_mutant_test(reorders_writes 21 watch "pipeline out of order")
grey_add_split_mutant_test(seals_despite_locks 1 txn "sealed with an open transaction")
grey_add_split_mutant_test(watch_forks_early 1 watch "missed")
grey_add_split_mutant_test(forgets_areas 1 watch "missed" "compacted although")
grey_add_sim_test(sim_smoke_splits greysim --seeds 21..32 --nodes both --target kv --clients combined
  --splits always --require-mark "split: sim: a child" --require-mark "split: sim: a write"
  --require-mark "split: several pages")
grey_test_needs(sim_smoke_splits api_resp)

# The seed modulo 5 chooses the story, so each search starts with one that shows the bug.
set(GREY_SIM_REBUILDS --nodes 5 --target kv --clients combined --focus rebuilds)
function(grey_add_rebuild_mutant_test name first_seed expected)
  grey_add_mutant_test(rebuild_${name} --seeds ${first_seed}..60 ${GREY_SIM_REBUILDS} --expect ${expected})
  grey_test_needs(sim_finds_rebuild_${name} api_resp)
endfunction()
foreach(mutant ignores_delay ignores_zero counts_lost_quorum)
  grey_add_rebuild_mutant_test(${mutant} 1 "starts too early")
endforeach()
grey_add_rebuild_mutant_test(adds_outages 1 "for a return to be noticed")
grey_add_rebuild_mutant_test(expels 1 "was expelled")
grey_add_rebuild_mutant_test(drops_first 5 "drops a replica")
grey_add_rebuild_mutant_test(needs_no_quorum 4 "moves without a quorum")
grey_add_rebuild_mutant_test(keeps_control_vote 5 "for a rebuild to end")
grey_add_rebuild_mutant_test(ignores_zones 3 "moves into fewer zones")
grey_add_rebuild_mutant_test(ignores_disks 2 "moves to a full disk")
grey_add_rebuild_mutant_test(hides_obstacle 2 "for an obstacle to be reported")
grey_add_rebuild_mutant_test(ignores_return 3 "for a return to be noticed")
grey_add_rebuild_mutant_test(keeps_share 5 "does not settle")
grey_add_sim_test(sim_smoke_rebuilds greysim --seeds 1..5 ${GREY_SIM_REBUILDS} --require-mark "sim: rebuild: a ")
grey_test_needs(sim_smoke_rebuilds api_resp)

# A scripted focus passes without a bug, and finds its mutant with one of the remaining arguments.
function(grey_add_focus_tests focus nodes clients mutant)
  list(TRANSFORM ARGN PREPEND "--expect;")
  set(flags --nodes ${nodes} --target kv --clients ${clients} --focus ${focus} --splits any)
  grey_add_sim_test(sim_focus_${focus} greysim --seeds 1..2 ${flags} --require-mark "sim: focus: ${focus}")
  grey_add_mutant_test(${mutant} --seeds 1..20 ${flags} ${ARGN})
  grey_test_needs(sim_focus_${focus} api_resp)
  grey_test_needs(sim_finds_${mutant} api_resp)
endfunction()
grey_add_focus_tests(stages 5 txn batch_commits_unstaged "not serializable")
grey_add_focus_tests(stranded 3 watch repeats_stranded_writes "not linearizable")
grey_add_focus_tests(polls 3 watch joint_poll_ignores_engine "missed" "behind_ms")
grey_add_focus_tests(sweeps 3 watch sweep_lists_locked_keys "sweeps keep listing")
grey_add_focus_tests(pages both watch split_skips_page "a child differs")
grey_add_focus_tests(revokes 3 watch split_revoke_omits_sibling "outlives the revoke")
grey_add_focus_tests(targets 5 watch trusts_old_targets "went back to an older one")
grey_add_focus_tests(losses 3 combined keyspace_ignores_recovery "uses the revision" "a stale result")
grey_label_tests(extended sim_focus_losses)

# The same seed gives the same run to the last byte, also with the plugins as shipped.
grey_add_sim_test(sim_determinism ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/determinism_test.py $<TARGET_FILE:greysim> ${GREY_SIM_PLUGIN_FILES})
grey_test_needs(sim_determinism ${GREY_SIM_PLUGINS} api_resp)

foreach(part Consensus Membership CommandLine)
  string(TOLOWER ${part} suffix)
  grey_add_sim_test(sim_given_plugins_${suffix} ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/given_plugins_test.py ${part} greysim=$<TARGET_FILE:greysim>
    raft=$<TARGET_FILE:consensus_raft> single=$<TARGET_FILE:template_consensus>
    swim=$<TARGET_FILE:membership_swim> static=$<TARGET_FILE:template_membership>
    wrong_consensus=$<TARGET_FILE:wrong_consensus> wrong_membership=$<TARGET_FILE:wrong_membership>
    storage=$<TARGET_FILE:storage_memory>)
endforeach()

foreach(clients txn watch)
  grey_add_sim_test(sim_quick_${clients} greysim --seeds 101..104 --nodes both --target kv --clients ${clients})
endforeach()
# These seeds have a small history limit, large values or an upgrade.
grey_add_sim_test(sim_quick_keyspace greysim --seeds 12..14 --nodes both --target kv --clients combined
  --require-mark "keyspace: history is compacted by size" --require-mark "keyspace: a write is repeated")
grey_test_needs(sim_quick_keyspace api_resp)
grey_label_tests(quick sim_smoke sim_smoke_kv sim_quick_txn sim_quick_watch sim_quick_keyspace sim_traffic)
