if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(storage_rocksdb LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED COMPONENTS common)
endif()

find_package(RocksDB REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash>=0.8.0)
pkg_check_modules(CODECS REQUIRED IMPORTED_TARGET liblz4 libzstd)
grey_add_plugin(storage_rocksdb ENTRY plugin.cc
  SOURCES rocks_descriptors.cc rocks_engine.cc rocks_import.cc rocks_log.cc rocks_options.cc
          rocks_pace.cc rocks_page_cache.cc rocks_partitioner.cc rocks_room.cc rocks_scan.cc
          rocks_storage.cc rocks_table.cc rocks_upkeep.cc
          rocks_flush.cc rocks_quota.cc rocks_space.cc rocks_table_rewriter.cc
          rocks_block_mask.cc rocks_integrity.cc rocks_iterator.cc rocks_quarantine.cc
          rocks_footer.cc rocks_key_counts.cc rocks_lookup.cc rocks_table_check.cc
          rocks_cold_gets.cc rocks_compactor.cc rocks_resident_pages.cc rocks_tombstones.cc
          rocks_entries.cc rocks_large_blocks.cc rocks_merge_memory.cc rocks_scan_batches.cc
          encryption/database_files.cc encryption/encrypted_file_system.cc
          encryption/encrypted_writer.cc encryption/file_cipher.cc encryption/file_header.cc
          encryption/file_inventory.cc encryption/live_manifest.cc encryption/rocks_encryption.cc
          rocks_flush_marker.cc rocks_open_check.cc rocks_slowdown.cc
          rocks_flushed_keys.cc rocks_garbage_survey.cc rocks_merge_choice.cc rocks_table_samples.cc
          rocks_verify_runs.cc rocks_direct_reads.cc
          point_reads/block_search.cc point_reads/engine_gets.cc point_reads/lookup_trace.cc
          point_reads/table_layouts.cc
  LIBRARIES grey::common OpenSSL::Crypto PkgConfig::XXHASH PkgConfig::CODECS
            $<IF:$<TARGET_EXISTS:RocksDB::rocksdb-shared>,RocksDB::rocksdb-shared,RocksDB::rocksdb>)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
grey_add_test(storage_rocksdb_test
  SOURCES rocks_descriptors_test.cc rocks_storage_test.cc rocks_import_faults_test.cc
          rocks_pace_test.cc rocks_page_cache_test.cc rocks_partitioner_test.cc rocks_random_test.cc
          rocks_scan_test.cc rocks_space_test.cc rocks_compactor_test.cc rocks_cold_gets_test.cc
          rocks_key_counts_test.cc rocks_large_blocks_test.cc rocks_scan_batches_test.cc
          rocks_flush_test.cc rocks_open_check_test.cc rocks_options_test.cc rocks_slowdown_test.cc
          point_reads/engine_gets_test.cc point_reads/table_layouts_test.cc
  LIBRARIES storage_rocksdb_objects grey::testkit)
grey_add_test(storage_rocksdb_background_test
  SOURCES rocks_background_test.cc
  LIBRARIES storage_rocksdb_objects grey::testkit)
grey_add_test(storage_rocksdb_corruption_test
  SOURCES rocks_corruption_test.cc
  LIBRARIES storage_rocksdb_objects grey::cipher grey::testkit)
grey_add_test(storage_rocksdb_encryption_test
  SOURCES encryption/encrypted_file_system_test.cc encryption/rocks_encryption_test.cc
  LIBRARIES storage_rocksdb_objects grey::cipher grey::testkit)
grey_check_plugin(storage_rocksdb write_buffer=4MiB)
