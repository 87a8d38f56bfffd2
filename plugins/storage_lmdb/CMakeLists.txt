if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(storage_lmdb LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED COMPONENTS common)
endif()

find_package(PkgConfig REQUIRED)
pkg_check_modules(LMDB REQUIRED IMPORTED_TARGET lmdb)
grey_add_plugin(storage_lmdb ENTRY plugin.cc
  SOURCES lmdb_check.cc lmdb_engine.cc lmdb_file.cc lmdb_flush.cc lmdb_import.cc lmdb_pages.cc
          lmdb_scan.cc lmdb_sizes.cc lmdb_start.cc lmdb_storage.cc lmdb_tree.cc mem_table.cc
          lmdb_cursor.cc lmdb_holes.cc lmdb_integrity.cc lmdb_mapped_read.cc lmdb_salvage.cc
          lmdb_key_counts.cc lmdb_state.cc lmdb_write_txn.cc
  LIBRARIES grey::common PkgConfig::LMDB)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_check_plugin(storage_lmdb write_buffer=4MiB)
grey_add_test(storage_lmdb_test
  SOURCES lmdb_engine_test.cc lmdb_holes_test.cc power_cut_test.cc testing/recorded_disk.cc
          lmdb_corruption_test.cc lmdb_key_counts_test.cc
  LIBRARIES storage_lmdb_objects grey::testkit)
