# One folder, one shared object. The folders know nothing of each other.
foreach(plugin transport_tcp transport_tls consensus_raft storage_lmdb storage_memory storage_rocksdb
               membership_swim metrics_prometheus service_kv api_http api_resp api_etcd
               key_provider_file key_provider_command authenticator_jwt)
  add_subdirectory(${plugin})
  add_dependencies(product ${plugin})
endforeach()
