# greyctl speaks only HTTP: it links neither the kernel nor a plugin. Of the SDK it takes the one
# header that says what a plugin's descriptor looks like, and what judges certificates.
find_package(Boost 1.81 REQUIRED COMPONENTS program_options json)
find_package(CURL 7.88 REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(yaml-cpp REQUIRED)
find_path(PROTOZERO_INCLUDE_DIR protozero/pbf_reader.hpp REQUIRED)
find_package(Threads REQUIRED)
find_package(Python3 COMPONENTS Interpreter)

set(GREYCTL_VERSION ${PROJECT_VERSION})
configure_file(version.cc.in version.cc @ONLY)
# Generated files are in no batch, so that another version or build directory recompiles little.
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/version.cc ${CMAKE_CURRENT_BINARY_DIR}/config_template.cc
                            PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

set(GREYCTL_TEMPLATE ${CMAKE_CURRENT_SOURCE_DIR}/../config/grey.yaml
    CACHE FILEPATH "What greyctl config init prints")
add_custom_command(
  OUTPUT config_template.cc
  COMMAND ${CMAKE_COMMAND} -DINPUT=${GREYCTL_TEMPLATE}
          -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/config_template.cc
          -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${GREYCTL_TEMPLATE} embed.cmake
  VERBATIM)

add_library(greyctl_elf STATIC descriptor.cc)
target_include_directories(greyctl_elf PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(greyctl_elf PRIVATE grey::common)

# Load for a cluster: greyctl bench, and grey_bench of tests/bench.
add_library(greyctl_bench STATIC
  bench/connection.cc bench/histogram.cc bench/load_run.cc bench/load_worker.cc bench/options.cc
  bench/report.cc bench/response_parser.cc bench/tally.cc bench/workload.cc)
target_include_directories(greyctl_bench PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(greyctl_bench PUBLIC OpenSSL::SSL Threads::Threads)

# The parsers of untrusted input, which tests/fuzz links without the rest.
include(import/parsers.cmake)
add_library(greyctl_parsers STATIC duration.cc encoding.cc ${import_parsers})
target_include_directories(greyctl_parsers PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(greyctl_parsers PUBLIC grey::common Boost::json Boost::headers)

# External sorting and the merge of continuous backups, which the simulator links too.
add_library(greyctl_chain STATIC
  chain/chain_merge.cc chain/external_sort.cc chain/latest_changes.cc chain/scratch.cc)
target_include_directories(greyctl_chain PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(greyctl_chain PUBLIC grey::backup)

# Each element lists the directories that form one translation unit in a unity build.
set(sources "")
set(tests "")
foreach(batch IN ITEMS "tls,certs,." "coordination,doctor" "verbs" "import,backup,repository" "etcd" "encryption")
  string(REPLACE "," ";" patterns ${batch})
  list(TRANSFORM patterns APPEND /*.cc)
  file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${patterns})
  list(REMOVE_ITEM files main.cc descriptor.cc duration.cc encoding.cc ${import_parsers})
  set(batch_tests ${files})
  list(FILTER batch_tests INCLUDE REGEX "_test\\.cc$")
  list(REMOVE_ITEM batch_tests verbs/plugin_test.cc)  # the command `plugin test`
  list(REMOVE_ITEM files ${batch_tests})
  list(APPEND tests ${batch_tests})
  list(APPEND sources ${files})
  string(REGEX MATCH "^[a-z]+" group ${batch})
  set_source_files_properties(${files} PROPERTIES UNITY_GROUP ${group})
endforeach()

add_library(greyctl_core STATIC ${sources}
  ${CMAKE_CURRENT_BINARY_DIR}/config_template.cc
  ${CMAKE_CURRENT_BINARY_DIR}/version.cc)
set_target_properties(greyctl_core PROPERTIES UNITY_BUILD_MODE GROUP)
target_include_directories(greyctl_core PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} PRIVATE ${CURL_INCLUDE_DIRS})
target_include_directories(greyctl_core SYSTEM PRIVATE ${PROTOZERO_INCLUDE_DIR})
# The commands wait for the network, and -O1 compiles faster. The load generator and the parsers keep -O2.
target_compile_options(greyctl_core PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
# Clang warns about Beast's use of std::aligned_storage, and about equal type aliases in batched
# sources. GCC still checks both kinds of warning.
target_compile_options(greyctl_core PRIVATE "$<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations;-Wno-shadow>")
target_link_libraries(greyctl_core PUBLIC greyctl_chain greyctl_elf greyctl_parsers grey::common grey::credentials grey::backup Boost::json Boost::headers
                                   PRIVATE grey_commit greyctl_bench ${CMAKE_DL_LIBS} OpenSSL::SSL Boost::program_options $<IF:$<TARGET_EXISTS:yaml-cpp::yaml-cpp>,yaml-cpp::yaml-cpp,yaml-cpp>
                                           Threads::Threads)

add_executable(greyctl main.cc)
target_link_libraries(greyctl PRIVATE greyctl_core)
install(TARGETS greyctl RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT runtime)

if(GREY_BUILD_TESTS)
  grey_add_test(bench_histogram_test SOURCES bench/histogram_test.cc LIBRARIES greyctl_bench)
  grey_add_test(bench_response_parser_test SOURCES bench/response_parser_test.cc
                LIBRARIES greyctl_bench)
  grey_add_test(bench_load_run_test SOURCES bench/load_run_test.cc LIBRARIES greyctl_bench TIMEOUT 60)
  grey_label_tests(serial bench_load_run_test)
  grey_add_test(greyctl_chain_test SOURCES chain/chain_test.cc LIBRARIES greyctl_chain)
  set(backup_tests ${tests})
  list(FILTER backup_tests INCLUDE REGEX "^(backup|repository)/")
  list(FILTER tests EXCLUDE REGEX "^(backup|repository)/")
  grey_add_test(greyctl_unit_test SOURCES ${tests}
    LIBRARIES greyctl_core grey_credentials_testing grey::sdk)
  grey_add_test(greyctl_backup_test SOURCES ${backup_tests} LIBRARIES greyctl_core grey::sdk)
  if(Python3_Interpreter_FOUND)
    add_test(NAME greyctl_end_to_end
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/greyctl_test.py -v)
    add_test(NAME greyctl_tls
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tls_test.py -v)
    add_test(NAME greyctl_certs
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/certs_test.py -v)
    add_test(NAME greyctl_access
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/access_test.py -v)
    add_test(NAME greyctl_data
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/data_test.py -v)
    add_test(NAME greyctl_coordination
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/coordination_test.py -v)
    add_test(NAME greyctl_doctor
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/doctor_test.py -v)
    add_test(NAME greyctl_quota
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/quota_test.py -v)
    add_test(NAME greyctl_top
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/top_test.py -v)
    set_tests_properties(greyctl_end_to_end greyctl_tls greyctl_certs greyctl_access greyctl_data
                         greyctl_coordination greyctl_doctor greyctl_quota greyctl_top
                         PROPERTIES TIMEOUT 600 LABELS unit
                         ENVIRONMENT "GREYCTL=$<TARGET_FILE:greyctl>")
  endif()
endif()
