# Clusters of real greyd processes in network namespaces, under faults; see README.md. Tests that
# the machine does not allow are skipped and say why.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
find_package(PkgConfig REQUIRED)

add_library(grey_judge_objects STATIC history_file.cc)
target_include_directories(grey_judge_objects PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} ../sim)
target_link_libraries(grey_judge_objects PUBLIC greysim_checkers)
add_executable(grey_judge judge.cc)
target_link_libraries(grey_judge PRIVATE grey_judge_objects)
grey_add_test(history_file_test SOURCES history_file_test.cc LIBRARIES grey_judge_objects)

pkg_check_modules(NETFILTER_QUEUE IMPORTED_TARGET libnetfilter_queue)
if(NETFILTER_QUEUE_FOUND)
  add_executable(delay_queue delay_queue.cc)
  target_link_libraries(delay_queue PRIVATE PkgConfig::NETFILTER_QUEUE)
  set(delay_queue delay_queue)
endif()

function(grey_add_fault_test name script)
  grey_add_harness_test(${name} ${script} LABELS faults ${ARGN})
endfunction()
grey_add_fault_test(faults_namespaces_test namespaces_test.py LABELS serial NEEDS ${delay_queue})
grey_add_fault_test(faults_names names_test.py LABELS serial)
grey_add_fault_test(faults_cut_link cut_link_test.py LABELS serial)
grey_add_fault_test(faults_doctor doctor_faults_test.py)
# These load a cluster for a fixed time, so beside other tests they would test less.
grey_add_fault_test(faults_memory_limit memory_limit_test.py LABELS serial NEEDS grey_bench)
grey_add_fault_test(faults_strangers strangers_run.py LABELS serial NEEDS grey_bench ARGS --seconds 15)
grey_add_fault_test(faults_nemesis nemesis_run.py LABELS serial NEEDS grey_judge ${delay_queue}
  ARGS --seconds 15 --nodes 3)
grey_add_fault_test(faults_nemesis_lmdb nemesis_run.py LABELS serial extended NEEDS grey_judge ${delay_queue}
  ARGS --seconds 15 --nodes 3 --engine lmdb)
grey_add_fault_test(faults_disk_full disk_full_test.py SLOTS 2 ARGS Survives)
grey_add_fault_test(faults_disk_full_lmdb disk_full_test.py LABELS rotating SLOTS 2 ARGS SurvivesLmdb)
# What the contract promises of requests while disks are full.
grey_add_fault_test(faults_disk_full_answers disk_full_test.py SLOTS 2 ARGS Answers)
grey_add_fault_test(faults_disk_reclaim disk_reclaim_test.py ARGS OneNode OneNodeLmdb)
grey_add_fault_test(faults_restore_space restore_space_test.py)
grey_add_fault_test(faults_power_cuts power_cuts_test.py LABELS rotating NEEDS crash_points ARGS --sample)
grey_add_fault_test(faults_journal_disk journal_disk_test.py SLOTS 2)
