cmake_minimum_required(VERSION 3.25)
project(consensus_libraft LANGUAGES CXX)
find_package(GreyDistributed REQUIRED)
find_package(PkgConfig REQUIRED)
# Later versions change the structs that the adapter uses.
pkg_check_modules(LIBRAFT REQUIRED IMPORTED_TARGET raft=0.15.0)

grey_add_plugin(consensus_libraft ENTRY plugin.cc LIBRARIES PkgConfig::LIBRAFT
  SOURCES applier.cc groups.cc library.cc log.cc log_file.cc message.cc reads.cc replica.cc replica_calls.cc
          server.cc server_io.cc server_messages.cc snapshot_receiver.cc snapshot_sender.cc)

enable_testing()
find_program(GREYCTL greyctl HINTS ${GreyDistributed_DIR}/../../../bin)
add_test(NAME conformance COMMAND ${GREYCTL} plugin test $<TARGET_FILE:consensus_libraft>)
# With a small log, the checks also exercise compaction and snapshots.
add_test(NAME conformance_small_log COMMAND ${GREYCTL} plugin test $<TARGET_FILE:consensus_libraft> log_size=4KiB)
