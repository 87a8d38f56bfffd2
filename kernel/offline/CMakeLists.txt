add_library(greyd_offline STATIC
  check.cc
  examination.cc
  line_report.cc
  offline_keys.cc
  offline_node.cc
  offline_run.cc
  offline_setup.cc
  own_files.cc
  quarantine.cc
  repair.cc
  restore.cc
  survey.cc)
target_link_libraries(greyd_offline PUBLIC greyd_daemon greyd_encryption)
