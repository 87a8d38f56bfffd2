# The client libraries of sdk/clients. One program, so that the packages are built only once.
grey_add_harness_test(clients_test clients_test.py SLOTS 3 LABELS cluster)
