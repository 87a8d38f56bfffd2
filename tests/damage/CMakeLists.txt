# Data directories that are damaged, checked and repaired; real processes, as in tests/cluster.
grey_add_harness_test(damage_offline_test offline_test.py LABELS cluster)
grey_add_harness_test(damage_campaign campaign.py LABELS cluster ARGS --rounds 12)
grey_add_harness_test(damage_kills_test kills_test.py LABELS cluster SLOTS 2 ARGS --rounds 15)
grey_add_harness_test(damage_starts_test starts_test.py SAMPLED NEEDS crash_points LABELS cluster)
foreach(engine rocksdb lmdb)
  grey_add_harness_test(live_corruption_${engine} live_corruption_test.py LABELS cluster long-sample
                        ARGS --engine ${engine} --rounds 5)
endforeach()

# The whole campaign: ninja damage_500
add_custom_target(damage_500
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/campaign.py
          --build-dir ${CMAKE_BINARY_DIR} --rounds 500
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/campaign.py
          --build-dir ${CMAKE_BINARY_DIR} --rounds 100 --engine lmdb
  DEPENDS greyd greyctl USES_TERMINAL)

# 200 kills of each engine: ninja kills_200
add_custom_target(kills_200
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/kills_test.py
          --build-dir ${CMAKE_BINARY_DIR} --rounds 200
  DEPENDS greyd greyctl USES_TERMINAL)
