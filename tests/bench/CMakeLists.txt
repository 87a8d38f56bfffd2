# The load generator's command line; the load itself is greyctl's. The comparison with etcd,
# compare.sh, is run by hand.
add_executable(grey_bench grey_bench.cc grey_bench_options.cc)
target_link_libraries(grey_bench PRIVATE greyctl_bench)

# Storage engines without the server, beside the libraries they stand on. Run by hand.
add_executable(engine_bench engine_bench.cc)
target_link_libraries(engine_bench PRIVATE
  greyctl_bench storage_rocksdb_objects storage_lmdb_objects grey::testkit)
