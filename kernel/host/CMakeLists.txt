find_package(Threads REQUIRED)
find_package(spdlog REQUIRED)

add_library(greyd_host STATIC
  connection_quota.cc connector.cc descriptor_budget.cc io_threads.cc local_file.cc local_files.cc
  log_sink.cc log_text.cc log_writer.cc loop_group.cc loop_ports.cc loop_thread.cc machine_limits.cc
  metric_registry.cc
  refresher_list.cc
  metric_series.cc os_status.cc outbox.cc own_addresses.cc pending_call.cc reactor.cc resolver.cc send_queue.cc
  socket_address.cc socket_datagram.cc socket_listener.cc socket_net.cc socket_stream.cc
  standard_streams.cc system_clock.cc system_random.cc thread_slice.cc timer_queue.cc worker_pool.cc)
target_link_libraries(greyd_host PUBLIC grey::sdk grey::common Threads::Threads PRIVATE spdlog::spdlog)
target_include_directories(greyd_host PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/..)

# Prefer the static library: it is small, and then no machine needs the package.
find_package(PkgConfig REQUIRED)
pkg_check_modules(URING QUIET liburing>=2.2)
find_library(GREY_URING NAMES liburing.a uring HINTS ${URING_LIBRARY_DIRS})
if(URING_FOUND AND GREY_URING)
  target_sources(greyd_host PRIVATE socket_calls.cc)
  target_include_directories(greyd_host PRIVATE ${URING_INCLUDE_DIRS})
  target_link_libraries(greyd_host PRIVATE ${GREY_URING})
else()
  message(NOTICE "liburing 2.2 or later not found: greyd will not batch socket calls")
  target_sources(greyd_host PRIVATE socket_calls_stub.cc)
endif()

# Hand-over and echo figures of this machine; built only when asked for by name.
add_executable(loop_benchmark EXCLUDE_FROM_ALL loop_benchmark.cc)
target_link_libraries(loop_benchmark PRIVATE greyd_host)

grey_add_test(greyd_host_loop_test
  SOURCES loop_thread_test.cc machine_limits_test.cc outbox_test.cc thread_slice_test.cc timer_queue_test.cc worker_pool_test.cc
  LIBRARIES greyd_host)
grey_add_test(greyd_host_files_test
  SOURCES local_files_test.cc local_file_test.cc
  LIBRARIES greyd_host)
grey_add_test(greyd_host_net_test
  SOURCES own_addresses_test.cc resolver_test.cc socket_address_test.cc send_queue_test.cc socket_stream_test.cc streams_together_test.cc
          loop_ports_test.cc socket_net_test.cc
  LIBRARIES greyd_host)
if(GREY_BUILD_TESTS)
  # Keeps the stub compiling on machines that have liburing.
  add_library(greyd_socket_calls_stub OBJECT socket_calls_stub.cc)
  target_link_libraries(greyd_socket_calls_stub PRIVATE greyd_host)
  # The same without io_uring.
  add_test(NAME greyd_host_net_plain_test COMMAND greyd_host_net_test)
  set_tests_properties(greyd_host_net_plain_test PROPERTIES ENVIRONMENT GREY_TEST_PLAIN_SOCKETS=1)
  grey_test_needs(greyd_host_net_plain_test greyd_host_net_test)
endif()
# Real sockets and short real time-outs: by itself, not beside simulations that fill the machine.
grey_label_tests(serial greyd_host_net_test greyd_host_net_plain_test)
grey_add_test(greyd_host_misc_test
  SOURCES log_sink_test.cc log_text_test.cc log_writer_test.cc metric_registry_test.cc system_random_test.cc
  LIBRARIES greyd_host)
