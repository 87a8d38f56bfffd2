# tests/long.sh runs the full size, on both engines. benchmark.py is run by hand.
foreach(variant IN ITEMS without_faults with_kills)
  grey_add_harness_test(splits_growth_${variant} growth_test.py
    NEEDS grey_bench LABELS cluster long-sample ARGS Growth.test_${variant})
endforeach()
