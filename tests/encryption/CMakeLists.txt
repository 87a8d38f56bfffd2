# Encryption at rest with real nodes. tests/long.sh runs downgrade_test.py with each release.
add_library(crash_points MODULE crash_points.cc)

foreach(name key_checks markers operations refusals)
  grey_add_harness_test(encryption_${name}_test ${name}_test.py LABELS cluster long-sample)
endforeach()
grey_add_harness_test(encryption_rotation_test rotation_test.py LABELS cluster)
grey_add_harness_test(encryption_exposure_test exposure_test.py LABELS cluster)
grey_add_harness_test(encryption_key_command_test key_command_test.py LABELS cluster)
grey_add_harness_test(encryption_plaintext_members_test plaintext_members_test.py LABELS cluster)
grey_add_harness_test(start_check_test ../../kernel/check/start_check_test.py LABELS cluster)
grey_add_harness_test(encryption_crashes_test crashes_test.py SAMPLED NEEDS crash_points LABELS cluster long-sample)
grey_add_harness_test(encryption_bulk_crashes_test bulk_crashes_test.py ARGS --sample NEEDS crash_points
                      LABELS cluster long-sample rotating)
grey_add_harness_test(encryption_data_directory_test ../../kernel/encryption/data_directory_test.py LABELS cluster)
