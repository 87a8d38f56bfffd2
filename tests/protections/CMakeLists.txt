# Every data operation of every client API, crossed with every protection.
grey_add_harness_test(protections_test protections_test.py LABELS cluster SLOTS 3 SAMPLED)
