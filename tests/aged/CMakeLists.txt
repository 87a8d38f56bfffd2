# A sample of the tests on aged clusters; tests/long.sh runs them all. The other classes repeat
# tests of tests/cluster.
grey_add_harness_test(aged_sample aged_test.py SLOTS 2 LABELS cluster long-sample rotating
  ARGS Repair.test_rocksdb Repair.test_the_last_copy_survives_the_loss_of_its_log)
grey_add_harness_test(aged_coordination coordination_test.py SLOTS 2 LABELS cluster long-sample rotating
  ARGS Coordination.test_rocksdb)
grey_add_harness_test(hot_keys hot_key_test.py LABELS cluster)
