# Authenticators, extensions, and the containment of faulty plugins, with real nodes.
add_library(misbehaving MODULE misbehaving_plugin.cc)
target_link_libraries(misbehaving PRIVATE grey::sdk)
set_target_properties(misbehaving PROPERTIES PREFIX "" CXX_VISIBILITY_PRESET hidden)

grey_add_harness_test(add_ons_containment_test containment_test.py LABELS cluster NEEDS misbehaving slow_sync)
grey_add_harness_test(add_ons_extension_test extension_test.py LABELS cluster
                      NEEDS audit_syslog misbehaving template_extension)
grey_add_harness_test(add_ons_jwt_test jwt_test.py LABELS cluster NEEDS template_api)
grey_add_harness_test(add_ons_service_account_test service_account_test.py LABELS cluster long-sample SLOTS 2)
