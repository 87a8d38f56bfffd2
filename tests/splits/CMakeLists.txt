# tests/long.sh runs the full size, on both engines. benchmark.py is run by hand.
grey_add_harness_test(splits_growth_sample growth_test.py NEEDS grey_bench LABELS cluster long-sample rotating)
