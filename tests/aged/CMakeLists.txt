# A sample of the tests on aged clusters; tests/long.sh runs them all.
grey_add_harness_test(aged_sample aged_test.py SLOTS 2 LABELS cluster long-sample
  ARGS EngineChange Repair.test_rocksdb Repair.test_the_last_copy_survives_the_loss_of_its_log
       Returns.test_a_wiped_node_is_let_in_again Backups.test_onto_another_number_of_nodes)
grey_add_harness_test(aged_coordination coordination_test.py SLOTS 2 LABELS cluster long-sample
  ARGS Coordination.test_rocksdb)
grey_add_harness_test(hot_keys hot_key_test.py LABELS cluster)
