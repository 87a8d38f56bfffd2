# A sample of the ageing campaign; tests/long.sh runs all of it.
add_library(stepped_clock MODULE stepped_clock.cc)
grey_add_harness_test(ageing_sample ageing_test.py SLOTS 2 NEEDS stepped_clock LABELS cluster long-sample rotating
  ARGS --sample Churn)
