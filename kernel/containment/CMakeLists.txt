add_library(greyd_containment STATIC
  disk_probe.cc metric_syntax.cc plugin_meter.cc thread_probe.cc watchdog.cc worker_shares.cc)
target_link_libraries(greyd_containment PUBLIC grey::sdk greyd_host greyd_plugin Threads::Threads)
target_include_directories(greyd_containment PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/..)

grey_add_test(containment_test SOURCES plugin_meter_test.cc watchdog_test.cc
  LIBRARIES greyd_containment)
