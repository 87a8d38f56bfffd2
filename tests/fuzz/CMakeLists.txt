# One target for each parser of outside bytes. Built by clang they are libFuzzer programs:
#   cmake -S . -B build/fuzz -DCMAKE_CXX_COMPILER=clang++ -DGREY_SANITIZE=address,undefined
#   cmake --build build/fuzz --target fuzz_targets && build/fuzz/bin/http_fuzz -max_total_time=60
# Built by another compiler they run a fixed number of made-up inputs, as tests.
add_custom_target(fuzz_targets)

function(grey_add_fuzz_target name)
  add_executable(${name} ${name}.cc)
  target_link_libraries(${name} PRIVATE ${ARGN})
  add_dependencies(fuzz_targets ${name})
  if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  else()
    target_sources(${name} PRIVATE replay_main.cc)
    add_test(NAME ${name} COMMAND ${name})
    set_tests_properties(${name} PROPERTIES TIMEOUT 120 LABELS fuzz)
  endif()
endfunction()

if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()

grey_add_fuzz_target(config_fuzz greyd_config)
grey_add_fuzz_target(preflight_fuzz greyd_plugin)
grey_add_fuzz_target(frame_fuzz greyd_peers)
grey_add_fuzz_target(peer_port_fuzz greyd_peers grey::testkit_sim)
grey_add_fuzz_target(http_fuzz api_http_objects grey::testkit)
grey_add_fuzz_target(resp_fuzz api_resp_objects grey::testkit)
grey_add_fuzz_target(service_message_fuzz service_kv_objects)
grey_add_fuzz_target(elf_fuzz greyctl_elf grey::sdk)
grey_add_fuzz_target(swim_fuzz membership_swim_objects)
grey_add_fuzz_target(seal_fuzz membership_swim_objects)
grey_add_fuzz_target(tls_fuzz transport_tls_objects grey_credentials_testing)
grey_add_fuzz_target(backup_fuzz grey::backup)
grey_add_fuzz_target(recovery_fuzz service_kv_objects)
grey_add_fuzz_target(lmdb_fuzz storage_lmdb_objects grey::testkit)
