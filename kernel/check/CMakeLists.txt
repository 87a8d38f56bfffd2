add_library(greyd_check STATIC
  directory_check.cc
  probe_child.cc
  probe_process.cc
  start_check.cc)
target_link_libraries(greyd_check PUBLIC greyd_daemon greyd_encryption)
