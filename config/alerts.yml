# Alert rules. The annotation `runbook` names a section of Grey's documentation. On a node, its path
# is relative to /usr/share/doc/grey-distributed, or /usr/local/share/doc/grey-distributed for the archive.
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
          runbook: "docs/runbook.md#greyleaderflapping"

      - alert: GreyHighLatency
        expr: grey_request_latency_p99 > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "High request latency"
          runbook: "docs/runbook.md#greyhighlatency"

      - alert: GreyTermRising
        # Uses the maximum over all nodes, because a node's term jumps harmlessly after downtime.
        expr: delta(max by (job, group) (grey_raft_term)[5m:]) > 25
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Repeated leader elections"
          runbook: "docs/runbook.md#greytermrising"

      - alert: GreyReplicationLag
        expr: grey_replication_lag > 1000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A replica is far behind its leader"
          runbook: "docs/runbook.md#greyreplicationlag"

      - alert: GreySlowDisk
        expr: grey_raft_disk_slow == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "A disk is much slower than its peers; leadership has moved away from the node"
          runbook: "docs/runbook.md#greyslowdisk"

      - alert: GreyLinkRelayed
        expr: grey_peer_relayed_links > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Two nodes reach each other only through a third; greyctl cluster status names them"
          runbook: "docs/runbook.md#greylinkrelayed"

      - alert: GreyStuckLocks
        expr: grey_txn_stuck_locks > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Unresolved transactions block keys; greyctl cluster status names the shards"
          runbook: "docs/runbook.md#greystucklocks"

      - alert: GreyCertificateExpires
        # grey_tls_expiry_timestamp_seconds exists only on nodes with TLS.
        expr: grey_tls_expiry_timestamp_seconds - time() < 30 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "A file in security.tls expires within 30 days"
          runbook: "docs/runbook.md#greycertificateexpires"

      - alert: GreyCertificateExpiresSoon
        expr: grey_tls_expiry_timestamp_seconds - time() < 7 * 86400
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "A file in security.tls expires within 7 days; nodes will then reject each other"
          runbook: "docs/runbook.md#greycertificateexpiressoon"

      - alert: GreyCertificateNotUsed
        expr: increase(grey_tls_reload_failures_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "TLS reload failed; the previous certificate and key remain active"
          runbook: "docs/runbook.md#greycertificatenotused"

      - alert: GreyConfigReloadFailed
        expr: grey_config_reload_failed == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Configuration reload failed; the node cannot restart until its file is corrected"
          runbook: "docs/runbook.md#greyconfigreloadfailed"

      - alert: GreyConfigRestartPending
        expr: grey_config_restart_pending == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Changed settings need a restart; greyctl cluster status names them"
          runbook: "docs/runbook.md#greyconfigrestartpending"

      - alert: GreyEncryptionKeysUnavailable
        expr: grey_encryption_keys_unavailable == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The encryption keys are unavailable; do not restart the node"
          runbook: "docs/runbook.md#greyencryptionkeysunavailable"

      - alert: GreyNodeNotEncrypted
        # It assumes one job for each cluster.
        expr: grey_encryption_enabled == 0 and on (job) max by (job) (grey_encryption_enabled) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The node stores plaintext, although other nodes encrypt their data"
          runbook: "docs/runbook.md#greynodenotencrypted"

      - alert: GreyNodeDown
        # Change the job name here if your scrape configuration uses another.
        expr: up{job="grey"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "A node is down, or Prometheus cannot reach it"
          runbook: "docs/runbook.md#greynodedown"

      - alert: GreyNodeRestarting
        # The second selector leaves out programs other than greyd.
        expr: |
          changes(process_start_time_seconds[30m]) > 3
          and on (job, instance) grey_restart_pending
        labels:
          severity: warning
        annotations:
          summary: "greyd restarted more than three times in 30 minutes"
          runbook: "docs/runbook.md#greynoderestarting"

      - alert: GreyNoLeader
        expr: grey_raft_leaderless_groups > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A node knows no leader for some of its shards"
          runbook: "docs/runbook.md#greynoleader"

      - alert: GreyRequestsFailing
        # Counts only failures that the cluster causes.
        expr: |
          sum by (job, instance) (rate(grey_kv_requests_total{
            code=~"busy|internal|no_quorum|no_space|read_only|starting|unknown_outcome"}[5m]))
          / sum by (job, instance) (rate(grey_kv_requests_total[5m])) > 0.05
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "More than 5% of a node's key operations fail"
          runbook: "docs/runbook.md#greyrequestsfailing"

      - alert: GreyConnectionsRefused
        expr: increase(grey_connections_refused_total[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "A node refuses clients because it lacks file descriptors"
          runbook: "docs/runbook.md#greyconnectionsrefused"

      - alert: GreyDiskFillingUp
        expr: predict_linear(grey_raft_disk_free_bytes[1h], 4 * 3600) < 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "At the current rate, a data disk will be full within four hours"
          runbook: "docs/runbook.md#greydiskfillingup"

      - alert: GreyDiskFull
        expr: grey_raft_disk_nearly_full == 1 or max without (lane) (grey_raft_log_no_space) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A data disk is full; writes may be refused"
          runbook: "docs/runbook.md#greydiskfull"

      - alert: GreyQuotaNearlyFull
        expr: |
          max by (job, prefix) (grey_kv_quota_used_bytes / (grey_kv_quota_limit_bytes > 0)) > 0.9 < 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A key prefix uses more than 90% of its storage quota"
          runbook: "docs/runbook.md#greyquotanearlyfull"

      - alert: GreyQuotaExceeded
        expr: |
          max by (job, prefix) (grey_kv_quota_used_bytes / (grey_kv_quota_limit_bytes > 0)) >= 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A key prefix has reached its storage quota; its writes are refused"
          runbook: "docs/runbook.md#greyquotaexceeded"

      - alert: GreyLogFailed
        expr: max without (lane) (grey_raft_log_failed) == 1
        labels:
          severity: critical
        annotations:
          summary: "The Raft log failed; its replicas are down until the node restarts"
          runbook: "docs/runbook.md#greylogfailed"

      - alert: GreyLogHung
        expr: max without (lane) (grey_raft_log_hung) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Writes to the Raft log do not complete"
          runbook: "docs/runbook.md#greyloghung"

      - alert: GreyLogCorrupt
        # The metric stays 1 until the next restart, so the alert ends after an hour.
        expr: |
          max without (lane) (grey_raft_log_damaged) == 1
          and time() - process_start_time_seconds < 3600
        labels:
          severity: warning
        annotations:
          summary: "A node found corruption in its Raft log at startup"
          runbook: "docs/runbook.md#greylogcorrupt"

      - alert: GreyCorruptReplica
        # A small replica can be rebuilt between two scrapes, which only the counter shows.
        expr: grey_kv_corrupt_replicas > 0 or increase(grey_kv_corruptions_total[1h]) > 0
        labels:
          severity: critical
        annotations:
          summary: "A replica is corrupt, or was within the last hour"
          runbook: "docs/runbook.md#greycorruptreplica"

      - alert: GreyDataRolledBack
        # The counter rises at startup, before increase() has a first sample.
        expr: grey_raft_older_copies_total > 0 and time() - process_start_time_seconds < 3600
        labels:
          severity: warning
        annotations:
          summary: "A node started from an old copy of its data directory"
          runbook: "docs/runbook.md#greydatarolledback"

      - alert: GreyVerifyOverdue
        # One node that knows of a recent success is enough.
        expr: min by (job) (grey_kv_verify_overdue) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "No comparison has found all replicas equal for twice verify_period"
          runbook: "docs/runbook.md#greyverifyoverdue"

      - alert: GreyBackupMissing
        # max_over_time remembers a backup while the node that took it is down.
        expr: |
          time() - max by (job) (max_over_time(grey_kv_last_backup_timestamp_seconds[2d]))
          > 2 * 86400
          unless time() - max by (job) (grey_kv_restore_point_timestamp_seconds) <= 2 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "No backup has completed in two days"
          runbook: "docs/runbook.md#greybackupmissing"

      - alert: GreyBackupOverdue
        # The median ignores a minority of nodes that are cut off from new reports, or not members.
        expr: quantile by (job) (0.5, grey_kv_backup_repositories_overdue) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A backup repository has no recent restore point; greyctl cluster status names it"
          runbook: "docs/runbook.md#greybackupoverdue"
