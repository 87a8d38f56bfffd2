# Data and plugin sources of earlier releases, on this build.
grey_add_harness_test(compat_released_data_test released_data_test.py LABELS cluster)
grey_add_harness_test(compat_released_level3_test released_level3_test.py LABELS cluster quick)
grey_add_harness_test(compat_released_level4_test released_level4_test.py LABELS cluster)
grey_add_harness_test(compat_released_plugins_test released_plugins_test.py LABELS cluster SLOTS 2)
