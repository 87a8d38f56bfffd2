add_library(greyd_daemon STATIC
  config_reload.cc
  config_status.cc
  config_values.cc
  credential_check.cc
  daemon.cc
  data_dir.cc
  data_engines.cc
  dev_node.cc
  error_place.cc
  freed_memory.cc
  host_metrics.cc
  identity_file.cc
  node_identity.cc
  notice_board.cc
  notice_relay.cc
  own_entry.cc
  plugin_config.cc
  plugin_host.cc
  plugins_json.cc
  process_inspection.cc
  reload_socket.cc
  runtime_sizing.cc
  secret_files.cc
  service_access.cc
  shown_settings.cc
  signal_watch.cc
  small_file.cc
  space_reserve.cc
  startup_check.cc
  unix_socket.cc)
target_link_libraries(greyd_daemon
  PUBLIC grey::sdk grey_commit greyd_config greyd_containment greyd_host greyd_levels greyd_peers greyd_plugin Threads::Threads
  PRIVATE grey::credentials)
target_include_directories(greyd_daemon PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/..)

grey_add_test(daemon_test
  SOURCES
    config_values_test.cc
    data_dir_test.cc
    data_engines_test.cc
    freed_memory_test.cc
    error_place_test.cc
    host_metrics_test.cc
    identity_file_test.cc
    node_identity_test.cc
    notice_board_test.cc
    notice_relay_test.cc
    own_entry_test.cc
    plugin_config_test.cc
    plugins_json_test.cc
    process_inspection_test.cc
    reload_socket_test.cc
    runtime_sizing_test.cc
    secret_files_test.cc
    shown_settings_test.cc
    small_file_test.cc
    space_reserve_test.cc
  LIBRARIES greyd_daemon)
