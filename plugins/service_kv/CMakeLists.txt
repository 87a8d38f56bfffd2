if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 3.25)
  project(service_kv LANGUAGES CXX)
  find_package(GreyDistributed REQUIRED COMPONENTS backup common credentials)
endif()

find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(OpenSSL 3.0 REQUIRED)

grey_add_plugin(service_kv ENTRY plugin.cc
  SOURCES layout/control_state.cc layout/genesis_record.cc layout/gossip_ring.cc layout/placement.cc
          layout/access_file.cc layout/access_rules.cc layout/growth_marker.cc layout/small_file.cc
          layout/settings.cc layout/slots.cc layout/topology.cc
          runtime/broadcasts.cc runtime/component.cc runtime/peer_rpc.cc
          shard/command.cc shard/fence.cc shard/session_names.cc shard/session_table.cc shard/shard_clock.cc shard/snapshot.cc
          shard/applied_clock.cc shard/apply_batch.cc shard/command_handlers.cc shard/due_scan.cc
          shard/keyspace.cc shard/sessions.cc shard/state_machine.cc shard/txn_handler.cc
          shard/txn.cc shard/value_record.cc
          shard/applied_txns.cc shard/key_claims.cc shard/txn_evaluation.cc shard/txn_records.cc
          shard/txn_steps.cc shard/txn_table.cc
          shard/applied_history.cc shard/change_set.cc shard/history_table.cc shard/history_tail.cc
          shard/lease_command.cc shard/lease_edits.cc shard/lease_handler.cc shard/lease_records.cc
          shard/sweep_handler.cc
          request/history_read.cc request/lease_calls.cc request/watch_listing.cc request/watch_message.cc
          request/forward_message.cc request/group_end.cc request/group_route.cc request/group_write.cc
          request/key_gate.cc request/operation.cc request/range.cc request/report.cc request/router.cc
          request/router_forward.cc request/scan_page.cc request/served_clock.cc request/time_keeper.cc
          request/corruption_marks.cc request/engine_flusher.cc request/replica_health.cc
          request/local_reader.cc request/request_counters.cc request/shard_load.cc request/shard_replica.cc
          request/write_gate.cc request/write_order.cc request/slow_log.cc request/timeline.cc
          request/internal_calls.cc request/lock_keeper.cc request/lock_queue.cc request/lock_settler.cc
          request/txn_read.cc request/txn_resolver.cc request/txn_shared.cc
          txn/atomic_read.cc txn/coordinator.cc txn/level_wait.cc txn/txn_draft.cc txn/txn_job.cc txn/txn_plan.cc
          txn/lease_attach.cc lease/lease_job.cc
          watch/area_directory.cc watch/feed.cc watch/page_reader.cc watch/watch.cc watch/watch_catch_up.cc
          watch/watch_hub.cc watch/watch_open.cc watch/watch_shared.cc watch/watch_token.cc
          access/lease_requests.cc access/watch_requests.cc
          control/control.cc control/control_query.cc control/control_reader.cc control/control_writer.cc
          control/control_group.cc control/gossip_keys.cc control/keeper.cc control/keepers.cc control/levels.cc
          control/membership.cc control/next_target.cc control/quorum_check.cc
          control/placement_draft.cc control/placer.cc control/placer_balance.cc control/placer_leads.cc
          control/placer_memory.cc control/placer_repair.cc control/resident.cc control/what_if.cc
          backup/backup_job.cc backup/backups.cc backup/cut.cc backup/frozen_views.cc backup/partition_filler.cc
          backup/replica_checks.cc backup/verification.cc backup/view_digest.cc
          backup/replica_inspector.cc backup/salvage_view.cc backup/shard_comparison.cc backup/view_export.cc
          backup/overlay_storage.cc backup/overlay_view.cc backup/stale_message.cc backup/stale_survey.cc
          backup/open_txns.cc backup/stale_views.cc backup/tail_replay.cc
          backup/restore.cc backup/restored_file.cc backup/view_message.cc backup/view_page.cc
          cluster/admissions.cc cluster/expulsion.cc cluster/introductions.cc cluster/member_search.cc
          cluster/wiped_members.cc cluster/cluster_view.cc cluster/departure.cc cluster/documents.cc
          cluster/gatherer.cc cluster/genesis.cc cluster/genesis_message.cc cluster/genesis_store.cc
          cluster/group_sizes.cc cluster/known_members.cc cluster/job_view.cc cluster/cluster_verbs.cc cluster/cluster_verbs_jobs.cc
          cluster/cluster_verbs_members.cc cluster/node_readiness.cc cluster/observe.cc cluster/relay.cc cluster/scheduler.cc
          cluster/cluster_operations.cc cluster/replica_usage.cc cluster/usage_estimator.cc
          cluster/usage_survey.cc cluster/usage_totals.cc recovery/partial_txns.cc
          cluster/body_syntax.cc cluster/bootstrap_warning.cc cluster/split_guard.cc cluster/job_blockers.cc cluster/settings_notices.cc
          cluster/transfer_message.cc cluster/transfer_plan.cc cluster/transfers.cc cluster/unknown_members.cc
          backup/last_backup.cc diagnostics/diagnostics.cc diagnostics/diagnostics_document.cc
          diagnostics/fact_server.cc diagnostics/fact_survey.cc diagnostics/health_source.cc
          diagnostics/host_lookups.cc diagnostics/loss_outlook.cc diagnostics/metric_sample.cc
          diagnostics/node_facts.cc diagnostics/stats_document.cc diagnostics/sync_window.cc
          diagnostics/traffic_source.cc
          recovery/apply_step.cc recovery/control_edits.cc recovery/local_survey.cc recovery/plan.cc
          recovery/planner.cc recovery/recovery.cc recovery/survey.cc recovery/surveyor.cc recovery/survivors.cc
          access/access_admin.cc access/admin_requests.cc access/audit_file.cc access/audit_log.cc
          access/audit_query.cc access/authorizer.cc access/client_gateway.cc access/key_requests.cc
          access/namespaces.cc access/policy.cc access/rate_limiter.cc access/rule_documents.cc access/rule_edits.cc
          access/rule_store.cc access/rule_sync.cc access/rule_wait.cc access/secrets.cc
          upkeep/accepted_loss.cc upkeep/log_replay.cc upkeep/record_upkeep.cc upkeep/shard_names.cc service.cc
  LIBRARIES Boost::json OpenSSL::Crypto grey::backup grey::common grey::credentials)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_add_test(service_kv_test
  SOURCES testing/placed_cluster.cc testing/placement_model.cc testing/testing.cc testing/testing_consensus.cc
          layout/control_state_test.cc layout/genesis_record_test.cc layout/placement_test.cc layout/slots_test.cc
          runtime/peer_rpc_test.cc
          shard/command_test.cc shard/session_names_test.cc shard/session_table_test.cc
          shard/state_machine_sessions_test.cc shard/state_machine_test.cc shard/state_machine_time_test.cc
          shard/txn_protocol_test.cc shard/txn_test.cc request/lock_queue_test.cc
          shard/key_versions_test.cc shard/value_record_test.cc
          request/forward_message_test.cc request/key_gate_test.cc request/operation_test.cc request/range_test.cc
          request/timeline_test.cc request/replay_gate_test.cc request/report_test.cc request/scan_page_test.cc request/write_gate_test.cc
          control/control_group_test.cc control/gossip_keys_test.cc control/keeper_test.cc
          control/membership_test.cc control/next_target_test.cc
          control/placement_draft_test.cc control/placement_model_test.cc control/placer_moves_test.cc
          control/placer_test.cc control/what_if_test.cc
          cluster/cluster_view_test.cc cluster/departure_test.cc cluster/documents_test.cc cluster/job_blockers_test.cc
          cluster/body_syntax_test.cc cluster/genesis_test.cc cluster/transfer_message_test.cc cluster/transfer_plan_test.cc
          cluster/usage_totals_test.cc recovery/partial_txns_test.cc recovery/recovery_test.cc
          access/audit_file_test.cc access/policy_test.cc service_access_test.cc
          backup/stale_backup_test.cc
          backup/gap_search_test.cc backup/shard_comparison_test.cc
          service_backup_test.cc service_sessions_test.cc service_silence_test.cc service_stale_test.cc service_test.cc service_time_test.cc
          service_cross_shard_test.cc service_order_test.cc service_transfer_test.cc service_txn_test.cc
          service_namespaces_test.cc service_versions_test.cc
          service_lease_test.cc service_watch_test.cc shard/applied_history_test.cc shard/lease_handler_test.cc
          diagnostics/loss_outlook_test.cc diagnostics/node_facts_test.cc request/shard_load_test.cc
          service_diagnostics_test.cc
          watch/watch_token_test.cc
  LIBRARIES service_kv_objects storage_memory_objects grey::testkit LABELS unit quick)
# The fixture abandons the memory of the nodes that it kills.
set_tests_properties(service_kv_test PROPERTIES ENVIRONMENT ASAN_OPTIONS=detect_leaks=0)
