if(NOT TARGET grey_sdk)  # built outside the repository, against the installed SDK
  cmake_minimum_required(VERSION 4.4)
  project(service_kv LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(GreyDistributed REQUIRED COMPONENTS backup cipher common credentials)
endif()

find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(OpenSSL 3.0 REQUIRED)
find_package(zstd REQUIRED)

# Each element lists the modules that form one translation unit in a unity build.
set(batches "layout,runtime,shard" "request" "txn,txn/combine,lease,watch,access"
            "control,split,split/fork,rebuild,sampling,diagnostics,quota,events"
            "backup,backup/restoring,upkeep,recovery" "hot" "cluster,." "reserved,versioned,shard/versioned" "admin,authentication,extension,encryption")
set(sources "")
set(tests "")
foreach(batch IN LISTS batches)
  string(REPLACE "," ";" patterns ${batch})
  list(TRANSFORM patterns APPEND /*.cc)
  file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${patterns})
  list(REMOVE_ITEM files plugin.cc)
  list(APPEND tests ${files})
  list(FILTER files EXCLUDE REGEX "_test\\.cc$")
  list(APPEND sources ${files})
  string(REGEX MATCH "^[a-z]+" group ${batch})
  set_source_files_properties(${files} PROPERTIES UNITY_GROUP ${group})
endforeach()

grey_add_plugin(service_kv ENTRY plugin.cc SOURCES ${sources}
  LIBRARIES Boost::json OpenSSL::Crypto grey::backup grey::cipher grey::common grey::credentials
            $<IF:$<TARGET_EXISTS:zstd::libzstd_shared>,zstd::libzstd_shared,zstd::libzstd_static>)
set_target_properties(service_kv_objects PROPERTIES UNITY_BUILD_MODE GROUP)

if(NOT GREY_BUILD_TESTS)
  return()
endif()
file(GLOB fixtures CONFIGURE_DEPENDS testing/*.cc)
add_library(service_kv_testing STATIC ${fixtures})
target_link_libraries(service_kv_testing PUBLIC service_kv_objects storage_memory_objects grey::testkit GTest::gmock)
target_compile_options(service_kv_testing PRIVATE $<$<NOT:$<CONFIG:Debug>>:-Og>)

list(FILTER tests INCLUDE REGEX "_test\\.cc$")
grey_add_test(service_kv_jobs_test LABELS unit LIBRARIES grey::testkit_sim
  SOURCES runtime/jobs_test.cc runtime/engine_pages.cc runtime/loops.cc runtime/scope.cc
          request/large_write_queue_test.cc request/large_write_queue.cc
          request/long_read_turns_test.cc request/long_read_turns.cc)
target_include_directories(service_kv_jobs_test PRIVATE .)
grey_add_test(service_kv_encryption_test SOURCES encryption/encryption_test.cc
  LIBRARIES service_kv_objects grey::testkit LABELS unit quick)
list(REMOVE_ITEM tests runtime/jobs_test.cc request/large_write_queue_test.cc request/long_read_turns_test.cc
     encryption/encryption_test.cc)
set(keyspace_tests ${tests})
list(FILTER keyspace_tests INCLUDE REGEX "(authentication|extension|reserved|versioned)/|^access/(admission|repository_access)_")
list(REMOVE_ITEM tests ${keyspace_tests})
set(shard_tests ${tests})
list(FILTER shard_tests INCLUDE REGEX "^(hot|layout|shard|txn)/")
list(REMOVE_ITEM tests ${shard_tests})
grey_add_test(service_kv_shard_test SOURCES ${shard_tests} LIBRARIES service_kv_testing LABELS unit quick)
grey_add_test(service_kv_keyspace_test SOURCES ${keyspace_tests} LIBRARIES service_kv_testing LABELS unit)
grey_add_test(service_kv_test SOURCES ${tests} LIBRARIES service_kv_testing grey::testkit_sim)
