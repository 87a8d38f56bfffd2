if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(api_resp LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED COMPONENTS common)
endif()

add_subdirectory(lua)
grey_add_plugin(api_resp ENTRY plugin.cc
  SOURCES authentication.cc command.cc command_keys.cc connection.cc connection_commands.cc context.cc
          databases.cc dialog.cc key_commands.cc key_walk.cc lifetime.cc multi.cc pacer.cc pipeline.cc
          plan.cc plan_work.cc request_parser.cc resp_api.cc scan_places.cc server_commands.cc session.cc
          step_batch.cc string_commands.cc subcommands.cc transaction.cc words.cc bus/bus_loop.cc
          bus/bus_message.cc bus/node_bus.cc introspection/client_command.cc introspection/client_registry.cc
          introspection/command_command.cc introspection/command_stats.cc introspection/config_command.cc
          introspection/info_command.cc introspection/info_text.cc introspection/slow_log.cc
          introspection/slowlog_command.cc introspection/wait_command.cc keyspace/flush_command.cc
          keyspace/dbsize_command.cc
          keyspace/key_census.cc keyspace/key_counts.cc keyspace/keyspace_commands.cc keyspace/place_table.cc
          keyspace/random_key_search.cc notifications/notification_channels.cc
          notifications/notification_flags.cc notifications/notification_watch.cc
          notifications/notification_watches.cc optimistic/key_turns.cc optimistic/optimistic_batch.cc
          optimistic/optimistic_queue.cc optimistic/overlay.cc optimistic/overlay_run.cc
          optimistic/turn_table.cc pubsub/loop_subscribers.cc pubsub/pubsub.cc pubsub/pubsub_commands.cc
          pubsub/pubsub_query.cc pubsub/subscriber.cc pubsub/subscription_index.cc scripting/script_cache.cc
          scripting/script_commands.cc scripting/script_lru.cc scripting/script_runner.cc
          values/bit_commands.cc values/bit_string.cc values/bitfield_commands.cc values/computed_commands.cc
          values/string_value.cc
  LIBRARIES api_resp_lua grey::common)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_add_test(api_resp_test
  SOURCES command_test.cc memory_limits_test.cc pacer_test.cc request_parser_test.cc session_loading_test.cc
          session_test.cc session_long_read_test.cc words_test.cc bus/bus_loop_test.cc
          introspection/introspection_test.cc keyspace/place_table_test.cc keyspace/random_key_search_test.cc
          keyspace/keyspace_commands_test.cc
          notifications/notification_channels_test.cc notifications/notification_watches_test.cc
          optimistic/optimistic_batch_test.cc optimistic/overlay_run_test.cc
          optimistic/turn_table_test.cc pubsub/loop_subscribers_test.cc pubsub/subscription_index_test.cc
          scripting/script_lru_test.cc values/computed_commands_test.cc
  LIBRARIES api_resp_objects grey::testkit)
