# The client libraries of sdk/clients. The scenarios mostly wait; the faults run under load.
grey_add_harness_test(clients_test clients_test.py SLOTS 2 LABELS cluster)
set_tests_properties(clients_test PROPERTIES COST 350)  # it takes minutes, so it must not start last
grey_add_harness_test(clients_faults_test faults_test.py SAMPLED SLOTS 4 LABELS cluster)
grey_label_tests(rotating clients_faults_test)
# Extended, because the race detector needs its own build of Go's standard library.
grey_add_harness_test(clients_go_race_test go_race_test.py SLOTS 4 LABELS cluster extended)
