# greyctl speaks only HTTP: it links neither the kernel nor a plugin. Of the SDK it takes the one
# header that says what a plugin's descriptor looks like, and what judges certificates.
find_package(Boost 1.81 REQUIRED COMPONENTS program_options json)
find_package(OpenSSL 3.0 REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(Threads REQUIRED)
find_package(Python3 COMPONENTS Interpreter)

set(GREYCTL_VERSION ${PROJECT_VERSION})
configure_file(version.cc.in version.cc @ONLY)
# Generated files are in no batch, so that another version or build directory recompiles little.
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/version.cc ${CMAKE_CURRENT_BINARY_DIR}/config_template.cc
                            PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

set(GREYCTL_TEMPLATE ${CMAKE_CURRENT_SOURCE_DIR}/../config/grey.yaml
    CACHE FILEPATH "What greyctl config init prints")
add_custom_command(
  OUTPUT config_template.cc
  COMMAND ${CMAKE_COMMAND} -DINPUT=${GREYCTL_TEMPLATE}
          -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/config_template.cc
          -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${GREYCTL_TEMPLATE} embed.cmake
  VERBATIM)

add_library(greyctl_elf STATIC descriptor.cc)
target_include_directories(greyctl_elf PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(greyctl_elf PRIVATE grey::common)

# Load for a cluster: greyctl bench, and grey_bench of tests/bench.
add_library(greyctl_bench STATIC
  bench/connection.cc bench/histogram.cc bench/load_run.cc bench/load_worker.cc bench/options.cc
  bench/report.cc bench/response_parser.cc bench/tally.cc bench/workload.cc)
target_include_directories(greyctl_bench PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(greyctl_bench PUBLIC OpenSSL::SSL Threads::Threads)

# The parsers of kv import, which tests/fuzz links without the rest.
add_library(greyctl_parsers STATIC
  duration.cc encoding.cc import/json_records.cc import/json_stream.cc import/resp_reader.cc)
target_include_directories(greyctl_parsers PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(greyctl_parsers PUBLIC grey::common Boost::json Boost::headers)

add_library(greyctl_core STATIC
  aliases.cc import/batch_writer.cc import/redis_records.cc import/redis_url.cc input_file.cc key_progress.cc
  verbs/kv_count.cc verbs/kv_export.cc verbs/kv_import.cc verbs/kv_incr.cc verbs/kv_range.cc
  verbs/kv_transaction.cc verbs/kv_ttl.cc verbs/kv_txn.cc verbs/txn_syntax.cc import/leased_keys.cc
  api.cc arguments.cc certs/issuer.cc certs/report.cc certs/rotation.cc certs/view.cc child_process.cc context.cc
  endpoint.cc greyctl.cc help.cc http_client.cc json_view.cc link.cc new_files.cc
  node_config.cc offline_work.cc progress_line.cc read_file.cc replaced_file.cc resolve.cc snapshot_view.cc suggest.cc table.cc tls/identity.cc
  tls/server_check.cc tls/session.cc token.cc
  coordination/boot_clock.cc coordination/claim.cc coordination/contender.cc coordination/event_command.cc
  coordination/guard_process.cc coordination/guarded_command.cc coordination/key_mirror.cc coordination/lease.cc
  coordination/line_output.cc coordination/lock_queue.cc coordination/lock_session.cc coordination/process_tree.cc
  coordination/program.cc coordination/signal_queue.cc coordination/watch_line.cc coordination/watch_stream.cc
  doctor/archive.cc doctor/bundle.cc doctor/checks.cc doctor/cluster_checks.cc doctor/documents.cc
  doctor/drift_checks.cc doctor/host_checks.cc doctor/network_checks.cc doctor/node_reports.cc
  doctor/phrases.cc doctor/redaction.cc doctor/report.cc doctor/status_check.cc verbs/doctor.cc
  verbs/elect.cc verbs/lease_commands.cc verbs/lock.cc
  verbs/access_api.cc verbs/access_rules.cc verbs/access_state.cc
  verbs/bench.cc verbs/certs_create.cc verbs/certs_status.cc verbs/cluster_add_member.cc
  verbs/cluster_finalize.cc verbs/cluster_jobs.cc verbs/cluster_leader.cc verbs/cluster_members.cc
  verbs/cluster_remove_member.cc verbs/cluster_replace_member.cc verbs/cluster_replication.cc
  verbs/cluster_rotate_gossip_key.cc verbs/cluster_set.cc verbs/cluster_wait.cc verbs/job.cc
  verbs/cluster_status.cc verbs/cluster_transfer_leader.cc verbs/cluster_verify.cc verbs/config_check.cc
  verbs/config_init.cc verbs/findings.cc verbs/fsck.cc verbs/kv_conditions.cc verbs/kv_del.cc verbs/kv_get.cc
  verbs/kv_put.cc verbs/kv_scan.cc verbs/kv_watch.cc verbs/plugin_inspect.cc verbs/plugin_list.cc verbs/plugin_new.cc
  verbs/plugin_test.cc
  verbs/plugin_view.cc verbs/recover_acknowledge.cc verbs/recover_apply.cc verbs/recover_plan.cc
  verbs/repair.cc verbs/snapshot_create.cc verbs/snapshot_inspect.cc
  verbs/snapshot_restore.cc verbs/verbs.cc
  busiest_view.cc byte_size.cc doctor/quota_check.cc verbs/quota_commands.cc verbs/top.cc doctor/fault_tolerance.cc
  ${CMAKE_CURRENT_BINARY_DIR}/config_template.cc
  ${CMAKE_CURRENT_BINARY_DIR}/version.cc)
target_include_directories(greyctl_core PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
# The commands wait for the network, and -O1 compiles faster. The load generator and the parsers keep -O2.
target_compile_options(greyctl_core PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
target_link_libraries(greyctl_core PUBLIC greyctl_elf greyctl_parsers grey::common grey::credentials grey::backup Boost::json Boost::headers
                                   PRIVATE greyctl_bench OpenSSL::SSL Boost::program_options yaml-cpp
                                           Threads::Threads)

add_executable(greyctl main.cc)
target_link_libraries(greyctl PRIVATE greyctl_core)
install(TARGETS greyctl RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT runtime)

if(GREY_BUILD_TESTS)
  grey_add_test(bench_histogram_test SOURCES bench/histogram_test.cc LIBRARIES greyctl_bench)
  grey_add_test(bench_response_parser_test SOURCES bench/response_parser_test.cc
                LIBRARIES greyctl_bench)
  grey_add_test(bench_load_run_test SOURCES bench/load_run_test.cc LIBRARIES greyctl_bench TIMEOUT 60)
  grey_label_tests(serial bench_load_run_test)
  grey_add_test(greyctl_unit_test
    SOURCES arguments_test.cc certs/issuer_test.cc certs/rotation_test.cc descriptor_test.cc duration_test.cc
            encoding_test.cc endpoint_test.cc greyctl_test.cc snapshot_view_test.cc suggest_test.cc
            aliases_test.cc import/json_records_test.cc import/redis_url_test.cc table_test.cc
            tls/server_check_test.cc coordination/claim_test.cc coordination/key_mirror_test.cc
            coordination/process_tree_test.cc coordination/watch_line_test.cc doctor/doctor_test.cc
            doctor/client_usage_test.cc
    LIBRARIES greyctl_core grey_credentials_testing grey::sdk)
  if(Python3_Interpreter_FOUND)
    add_test(NAME greyctl_end_to_end
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/greyctl_test.py -v)
    add_test(NAME greyctl_tls
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tls_test.py -v)
    add_test(NAME greyctl_certs
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/certs_test.py -v)
    add_test(NAME greyctl_access
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/access_test.py -v)
    add_test(NAME greyctl_data
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/data_test.py -v)
    add_test(NAME greyctl_coordination
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/coordination_test.py -v)
    add_test(NAME greyctl_doctor
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/doctor_test.py -v)
    add_test(NAME greyctl_quota
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/quota_test.py -v)
    add_test(NAME greyctl_top
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/top_test.py -v)
    set_tests_properties(greyctl_end_to_end greyctl_tls greyctl_certs greyctl_access greyctl_data
                         greyctl_coordination greyctl_doctor greyctl_quota greyctl_top
                         PROPERTIES TIMEOUT 600 LABELS unit
                         ENVIRONMENT "GREYCTL=$<TARGET_FILE:greyctl>")
  endif()
endif()
