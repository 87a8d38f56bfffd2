grey_add_plugin(storage_memory ENTRY plugin.cc SOURCES memory_storage.cc memory_view.cc)
grey_check_plugin(storage_memory --volatile)
grey_add_test(storage_memory_test SOURCES memory_storage_test.cc
  LIBRARIES storage_memory_objects grey::testkit)
