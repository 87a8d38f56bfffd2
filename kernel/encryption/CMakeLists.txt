add_library(greyd_encryption STATIC
  data_key_set.cc
  key_fingerprints.cc
  key_journal.cc
  key_manager.cc
  key_ring.cc
  key_uses.cc
  node_encryption.cc
  quarantine_usage.cc
  secret_key.cc
  stored_ring.cc
  key_monitor.cc)
target_link_libraries(greyd_encryption PUBLIC greyd_daemon PRIVATE grey::cipher)

grey_add_test(key_ring_test
  SOURCES key_lifecycle_test.cc key_manager_test.cc key_ring_test.cc
  LIBRARIES greyd_encryption grey::cipher)
