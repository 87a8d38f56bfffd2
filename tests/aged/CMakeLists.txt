# A sample of the tests on aged clusters; tests/long.sh runs them all.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME aged_sample
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/aged_test.py
                 --build-dir ${CMAKE_BINARY_DIR} EngineChange Repair.test_rocksdb
                 Repair.test_the_last_copy_survives_the_loss_of_its_log
                 Returns.test_a_wiped_node_is_let_in_again Backups.test_onto_another_number_of_nodes)
set_tests_properties(aged_sample PROPERTIES TIMEOUT 660 RUN_SERIAL ON
                     LABELS "cluster;serial;long-sample")
add_test(NAME aged_coordination
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/coordination_test.py
                 --build-dir ${CMAKE_BINARY_DIR} Coordination.test_rocksdb)
set_tests_properties(aged_coordination PROPERTIES TIMEOUT 660 RUN_SERIAL ON
                     LABELS "cluster;serial;long-sample")
