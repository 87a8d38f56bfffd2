# Data directories that are damaged, checked and repaired; real processes, as in tests/cluster.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_test(NAME damage_offline_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/offline_test.py
                 --build-dir ${CMAKE_BINARY_DIR})
add_test(NAME damage_campaign
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/campaign.py
                 --build-dir ${CMAKE_BINARY_DIR} --rounds 12)
add_test(NAME damage_kills_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/kills_test.py
                 --build-dir ${CMAKE_BINARY_DIR} --rounds 15)
set_tests_properties(damage_offline_test damage_campaign damage_kills_test PROPERTIES TIMEOUT 660 RUN_SERIAL ON
                     LABELS "cluster;serial")

foreach(engine rocksdb lmdb)
  add_test(NAME live_corruption_${engine}
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/live_corruption_test.py
                   --build-dir ${CMAKE_BINARY_DIR} --engine ${engine} --rounds 5)
  set_tests_properties(live_corruption_${engine} PROPERTIES TIMEOUT 960 RUN_SERIAL ON
                       LABELS "cluster;serial;long-sample")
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
