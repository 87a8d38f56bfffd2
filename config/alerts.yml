# Alert rules
groups:
  - name: grey
    rules:
      - alert: GreyLeaderFlapping
        expr: changes(grey_raft_leader[5m]) > 3
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Leader changing frequently"

      - alert: GreyHighLatency
        expr: grey_request_latency_p99 > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "High request latency"

      - alert: GreyTermRising
        # Uses the maximum over all nodes, because a node's term jumps harmlessly after downtime.
        expr: delta(max by (job, group) (grey_raft_term)[5m:]) > 25
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Repeated leader elections"

      - alert: GreyReplicationLag
        expr: grey_replication_lag > 1000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A replica is far behind its leader"

      - alert: GreySlowDisk
        expr: grey_raft_disk_slow == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "A disk is much slower than its peers; leadership has moved away from the node"

      - alert: GreyLinkRelayed
        expr: grey_peer_relayed_links > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Two nodes reach each other only through a third; greyctl cluster status names them"

      - alert: GreyStuckLocks
        expr: grey_txn_stuck_locks > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Unresolved transactions block keys; greyctl cluster status names the shards"

      - alert: GreyCertificateExpires
        # grey_tls_expiry_timestamp_seconds exists only on nodes with TLS.
        expr: grey_tls_expiry_timestamp_seconds - time() < 30 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "A file in security.tls expires within 30 days"

      - alert: GreyCertificateExpiresSoon
        expr: grey_tls_expiry_timestamp_seconds - time() < 7 * 86400
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "A file in security.tls expires within 7 days; nodes will then reject each other"

      - alert: GreyCertificateNotUsed
        expr: increase(grey_tls_reload_failures_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "TLS reload failed; the previous certificate and key remain active"
