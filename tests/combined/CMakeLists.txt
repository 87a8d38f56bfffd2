# tests/long.sh runs both engines, and the soak.
grey_add_harness_test(combined_sample combined_test.py LABELS cluster long-sample ARGS Combined.test_rocksdb)
