# The completeness check and a sample of the entries; tests/long.sh runs them all.
grey_add_harness_test(overload_sample overload_test.py LABELS cluster serial long-sample)
