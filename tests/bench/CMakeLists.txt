# The load generator's command line; the load itself is greyctl's. The comparison with etcd,
# compare.sh, is run by hand.
add_executable(grey_bench grey_bench.cc grey_bench_options.cc)
target_link_libraries(grey_bench PRIVATE greyctl_bench)

# The data sets of model.py and small_cluster.py.
add_executable(grey_bench_data grey_bench_data.cc)
target_link_libraries(grey_bench_data PRIVATE grey::backup)
grey_add_harness_test(bench_model_test model_test.py NEEDS grey_bench grey_bench_data LABELS cluster rotating serial)

# Storage engines without the server, beside the libraries they stand on. Run by hand.
add_executable(engine_bench engine_bench.cc)
target_link_libraries(engine_bench PRIVATE
  greyctl_bench storage_rocksdb_objects storage_lmdb_objects grey::testkit)
