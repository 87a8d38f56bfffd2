# The etcd API with real nodes. programs.py installs etcd and the applications.
foreach(name aged_keyspace bad_input differential etcdctl large lifecycle lock ports protocol replies restore snapshot watch)
  grey_add_harness_test(etcd_${name}_test ${name}_test.py LABELS cluster)
endforeach()
grey_add_harness_test(etcd_kubernetes_test kubernetes_test.py ARGS OneApiserver LABELS cluster long-sample SLOTS 3)
