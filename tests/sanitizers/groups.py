"""The tests that run under ASan and UBSan, in groups. A rotation slot of CI runs one group.

A group lists shell patterns of test names. Its tests share most of their code, because compiling
that code costs more than running them.
"""
import fnmatch

GROUPS = {
    "raft": "raft_*_test consensus_raft_*_test membership_swim_test raft_wire_fuzz swim_fuzz seal_fuzz "
            "greysim_checkers_test history_file_test",
    "engines": "storage_*_test key_provider_*_test lmdb_fuzz master_keys_fuzz backup_test backup_fuzz cipher_test "
               "table_block_fuzz common_test testkit_sim_test glue_server_test fake_host_test sdk_glue_test",
    "kernel": "config_test daemon_test key_ring_test plugin_test greyd_host_*_test greyd_peers_test transport_*_test "
              "credentials_test metrics_prometheus_test config_fuzz preflight_fuzz frame_fuzz peer_port_fuzz "
              "key_ring_fuzz credentials_fuzz tls_fuzz tls_record_fuzz containment_test "
              "authenticator_jwt_test jwt_fuzz "
              "greyd_allocator_test",  # needs mimalloc, so sanitizer builds lack it
    "apis": "api_http_test api_resp_test api_resp_lua_test http_fuzz resp_fuzz resp_bus_fuzz lua_fuzz",
    "cli": "greyctl_*_test bench_*_test api_etcd_test bolt_fuzz elf_fuzz import_fuzz repository_fuzz "
           "etcd_http?_fuzz",
    "shard": "service_kv_shard_test service_kv_keyspace_test service_kv_jobs_test service_kv_encryption_test "
             "service_message_fuzz access_fuzz recovery_fuzz etcd_fuzz",
    "service": "service_kv_test",
    "cluster": "sanitizer_cluster_*",
}


def members(group: str, tests: list[str]) -> list[str]:
    return [test for test in tests if any(fnmatch.fnmatchcase(test, pattern) for pattern in GROUPS[group].split())]
