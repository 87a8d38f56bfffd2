# Grey Distributed node configuration. Validate it with `greyd --config FILE --check`.
# This file lists every key; commented-out keys are optional. `${NAME}` in a value expands to the
# environment variable NAME. Write `$${` for a literal `${`.

# This node.
node:
  # Node id. It must be unique in the cluster and cannot be changed.
  # Default: none, required. Allowed: 1 to 64 of A-Z a-z 0-9 . _ -. Since 0.1.
  id: node-1
  # Data directory. Only one process can use it at a time.
  # Default: /var/lib/grey. Allowed: the path of a file or directory. Since 0.1.
  data_dir: /var/lib/grey
  # Failure domain of this node, such as a data centre or rack. Replicas are spread over zones.
  # Default: none. Allowed: 1 to 64 of A-Z a-z 0-9 . _ -. Since 0.1.
  #zone: eu-west-1a

# Listen and advertise addresses.
network:
  # Listen address for the client API (TCP).
  # Default: 0.0.0.0:8080. Allowed: host:port or [v6]:port, port 1 to 65535. Since 0.1.
  api_addr: 0.0.0.0:8080
  # Listen address for traffic between nodes (TCP).
  # Default: 0.0.0.0:9080. Allowed: host:port or [v6]:port, port 1 to 65535. Since 0.1.
  raft_addr: 0.0.0.0:9080
  # Listen address for membership gossip (UDP and TCP).
  # Default: 0.0.0.0:7946. Allowed: host:port or [v6]:port, port 1 to 65535. Since 0.1.
  gossip_addr: 0.0.0.0:7946
  # Listen address for metrics (HTTP, at /metrics).
  # Default: 0.0.0.0:10080. Allowed: host:port or [v6]:port, port 1 to 65535. Since 0.1.
  #metrics_addr: 0.0.0.0:10080
  # Host name or IP address advertised to other nodes and clients.
  # Default: this node's own entry in bootstrap_peers, else the host name. Allowed: a host name or
  # an IP address, without a port. Since 0.1.
  #advertise_host: node-1.grey.internal

# Cluster bootstrap. A node that already has data uses this section only as a fallback for finding
# members. Omit it for a single-node cluster.
cluster:
  # Raft addresses of the initial members. Use the same list, in the same order, on each of them.
  # Default: none (single-node cluster). Allowed: a list, each host:port or [v6]:port, port 1 to
  # 65535. Since 0.1.
  bootstrap_peers:
    - node-1.grey.internal:9080
    - node-2.grey.internal:9080
    - node-3.grey.internal:9080
  # Number of initial members. It must equal the number of bootstrap_peers, which guards against a
  # truncated list.
  # Default: the number of bootstrap_peers, or 1. Allowed: an integer of 1 or more. Since 0.1.
  bootstrap_expect: 3

# Consensus engine and timing.
consensus:
  # The consensus plugin.
  # Default: raft. Allowed: a plugin's name, 1 to 64 of A-Z a-z 0-9 _ - after a letter. Since 0.1.
  #engine: raft
  # Time without leader contact before a follower starts an election. Use the same value on all
  # nodes.
  # Default: 1000ms. Allowed: a duration from 20ms to 60s, such as 150ms, 5s or 1m30s. Since 0.1.
  election_timeout: 1000ms
  # Interval between leader heartbeats; at most half of election_timeout.
  # Default: 150ms. Allowed: a duration from 1ms to 30s, such as 150ms, 5s or 1m30s. Since 0.1.
  heartbeat_interval: 150ms

# Storage and replication. Shard count, replication factor and quorums are cluster-wide settings,
# read from this file only at bootstrap.
storage:
  # The storage plugin: rocksdb, lmdb or your own. To change it on a node with data, see the
  # operations guide.
  # Default: rocksdb. Allowed: a plugin's name, 1 to 64 of A-Z a-z 0-9 _ - after a letter. Since
  # 0.1.
  engine: rocksdb
  # Number of shards at bootstrap. Shards can be split later, but not merged.
  # Default: 32. Allowed: an integer from 1 to 16384. Since 0.1.
  shards: 32
  # Number of replicas per shard; at most the number of bootstrap_peers.
  # Default: the smaller of 3 and the number of bootstrap_peers. Allowed: an integer from 1 to 15.
  # Since 0.1.
  replication_factor: 3
  # Number of replicas that must sync a write before it is acknowledged; from a majority of
  # replication_factor up to all.
  # Default: the majority of replication_factor. Allowed: an integer from 1 to 15. Since 0.1.
  write_quorum: 2
  # Number of replicas that must confirm the leader for a linearizable read; from a majority of
  # replication_factor up to all.
  # Default: the majority of replication_factor. Allowed: an integer from 1 to 15. Since 0.1.
  read_quorum: 2

# Encryption and authentication.
security:

  # TLS for all connections.
  tls:
    # Encrypt client connections, peer connections and gossip.
    # Default: false. Allowed: true or false. Since 0.1.
    #enabled: true
    # This node's certificate and its chain, PEM.
    # Default: none; required with TLS. Allowed: the path of a file or directory. Since 0.1.
    #cert_file: /etc/grey/certs/server.crt
    # The private key of cert_file, PEM.
    # Default: none; required with TLS. Allowed: the path of a file or directory. Since 0.1.
    #key_file: /etc/grey/certs/server.key
    # CA bundle (PEM) used to verify node and client certificates.
    # Default: none; required with client_auth or mTLS. Allowed: the path of a file or directory.
    # Since 0.1.
    #ca_file: /etc/grey/certs/ca.crt
    # Client certificate authentication: off (none), optional (request) or mandatory (require).
    # Default: none. Allowed: none, request, require. Since 0.1.
    #client_auth: require
    # Certificate revocation lists (PEM).
    # Default: none. Allowed: the path of a file or directory. Since 0.1.
    #crl_file: /etc/grey/certs/revoked.crl
    # Whether to allow plaintext connections with nodes and clients. Use accept while migrating a
    # cluster to or from TLS.
    # Default: refuse. Allowed: accept, refuse. Since 0.1.
    #plaintext: accept
    # How long nodes accept each other's expired certificates. Client certificates have no grace
    # period.
    # Default: 0s. Allowed: a duration, such as 150ms, 5s or 1m30s. Since 0.1.
    #expired_grace: 30d
    # Whether metrics are also served over plain HTTP (accept) or only over TLS (require).
    # Default: accept. Allowed: accept, require. Since 0.1.
    #metrics: require
    # Name patterns allowed in a node's certificate. {id} and {host} are that node's id and host; *
    # matches any text. Restrict them if the CA is shared.
    # Default: ["{host}", "{id}", "{id}.*"]. Since 0.1.
    #peer_names: ["{id}.grey.example.com"]
    # Accept a wildcard certificate for every node whose host it covers. Anyone who holds such a
    # certificate can then act as any of those nodes.
    # Default: false. Allowed: true or false. Since 0.2.
    #wildcard_peers: true

  # Mutual TLS between nodes.
  mtls:
    # Whether nodes present client certificates to each other.
    # Default: false. Allowed: true or false. Since 0.1.
    #enabled: true
    # Whether to verify certificates on incoming peer connections.
    # Default: the value of security.mtls.enabled. Allowed: true or false. Since 0.1.
    #verify_client: true

  # Encryption at rest.
  encryption:
    # The plugin that supplies the master key: file, command or your own. Setting it encrypts this
    # node's data directory, which cannot be undone.
    # Default: none (no encryption at rest). Allowed: a plugin's name, 1 to 64 of A-Z a-z 0-9 _ -
    # after a letter. Since 0.4.
    #key_provider: file

# Plugins to load. The defaults suit most deployments.
plugins:
  # Additional plugin directories, searched after the default one.
  # Default: none. Allowed: a list, each the path of a file or directory. Since 0.1.
  #path: [/opt/acme/grey-plugins]
  # The transport plugin.
  # Default: tls with security.tls.enabled, else tcp. Allowed: a plugin's name, 1 to 64 of A-Z a-z
  # 0-9 _ - after a letter. Since 0.1.
  #transport: tls
  # The failure detection plugin.
  # Default: swim. Allowed: a plugin's name, 1 to 64 of A-Z a-z 0-9 _ - after a letter. Since 0.1.
  #membership: swim
  # The plugins that export metrics.
  # Default: [prometheus]. Allowed: a list, each a plugin's name, 1 to 64 of A-Z a-z 0-9 _ - after a
  # letter. Since 0.1.
  #metrics: [prometheus]
  # The plugins that serve clients.
  # Default: [http]. Allowed: a list, each a plugin's name, 1 to 64 of A-Z a-z 0-9 _ - after a
  # letter. Since 0.1.
  #api: [http]
  # The plugins that verify tokens which Grey has not issued. They are asked in order.
  # Default: []. Allowed: a list, each a plugin's name, 1 to 64 of A-Z a-z 0-9 _ - after a letter.
  # Since 0.5.
  #authenticator: [jwt]
  # The plugins that run in the background, each with the identity plugin:NAME.
  # Default: []. Allowed: a list, each a plugin's name, 1 to 64 of A-Z a-z 0-9 _ - after a letter.
  # Since 0.5.
  #extension: []
  # Per-plugin options, as listed by `greyctl plugin inspect`.
  # Default: none. Allowed: a section of options for each plugin. Since 0.1.
  #options: {rocksdb: {block_cache: 1GiB}}

# Logging to standard error.
log:
  # Minimum log level.
  # Default: info. Allowed: trace, debug, info, warning, error. Applied on SIGHUP. Since 0.1.
  #level: info
  # Log format: plain text, or one JSON object per line.
  # Default: text. Allowed: text, json. Applied on SIGHUP. Since 0.1.
  #format: text

# Threads, memory and I/O.
runtime:
  # Number of event loop threads. 0 uses the CPUs that the affinity and the cgroup quota allow, less
  # one for disk I/O, and at most one loop per 128 MiB of runtime.memory.
  # Default: 0. Allowed: an integer from 0 to 1024. Since 0.1.
  #loops: 0
  # Memory budget that sizes the caches and buffers that are not set explicitly. It is not a hard
  # limit. Set it when several nodes share a machine.
  # Default: half of the cgroup limit or of the machine's memory. Allowed: a size from 64MiB to
  # 16TiB, such as 512B, 32KiB, 64MiB, 1GiB. Since 0.2.
  #memory: 4GiB
  # Batch socket system calls with io_uring when available. The startup log shows whether it is in
  # use.
  # Default: true. Allowed: true or false. Since 0.1.
  #io_uring: true
  # How long an event loop may be blocked before greyd exits, so that it is restarted. Time in which
  # the disk does not respond or the machine is paused does not count. Values below 5s count as 5s.
  # With 0s, greyd never exits for this reason.
  # Default: 1m. Allowed: a duration from 0s to 24h, such as 150ms, 5s or 1m30s. Since 0.5.
  #blocked_loop_timeout: 1m

# Request size limits.
limits:
  # Maximum key size.
  # Default: 32KiB. Allowed: a size from 1B to 64KiB, such as 512B, 32KiB, 64MiB, 1GiB. Since 0.1.
  #key: 32KiB
  # Maximum value size.
  # Default: 8MiB. Allowed: a size from 1KiB to 32MiB, such as 512B, 32KiB, 64MiB, 1GiB. Since 0.1.
  #value: 8MiB
  # Maximum batch or transaction size; at least limits.key plus limits.value.
  # Default: 16MiB. Allowed: a size from 1KiB to 256MiB, such as 512B, 32KiB, 64MiB, 1GiB. Since
  # 0.1.
  #batch: 16MiB
