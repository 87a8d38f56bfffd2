# Each alert rule fires on what it is for, and keeps silent beside it. The interval of the samples is
# that of config/prometheus.yml.
rule_files:
  - ../../config/alerts.yml

evaluation_interval: 15s

tests:
  - interval: 15s
    name: elections follow one another
    input_series:
      # Every 15 s two terms more: 8 a minute.
      - series: grey_raft_term{job="grey", instance="node-1:10080", group="7"}
        values: 1+2x80
      # One a minute.
      - series: grey_raft_term{job="grey", instance="node-1:10080", group="8"}
        values: 1 1 1 1 2 2 2 2 3 3 3 3 4 4 4 4 5 5 5 5 6 6 6 6 7 7 7 7 8 8 8 8 9 9 9 9 10 10 10 10
    alert_rule_test:
      - eval_time: 4m
        alertname: GreyTermRising
        exp_alerts: []
      - eval_time: 9m
        alertname: GreyTermRising
        exp_alerts:
          - exp_labels: {severity: warning, job: grey, group: "7"}
            exp_annotations:
              summary: "Repeated leader elections"
              runbook: "docs/runbook.md#greytermrising"

  - interval: 15s
    name: a node that was away, or comes anew, learns a far later term
    input_series:
      - series: grey_raft_term{job="grey", instance="node-1:10080", group="7"}
        values: 300+0x80
      - series: grey_raft_term{job="grey", instance="node-2:10080", group="7"}
        values: 0+0x20 300+0x60
    alert_rule_test:
      - eval_time: 8m
        alertname: GreyTermRising
        exp_alerts: []

  - interval: 15s
    name: a group that changes its leader again and again, and one that did so twice
    input_series:
      - series: grey_raft_leader{job="grey", instance="node-1:10080", group="7"}
        values: 1x3 2x3 3x3 1x3 2x3 3x3 1x3 2x3 3x3 1x3 2x3 3x3
      - series: grey_raft_leader{job="grey", instance="node-1:10080", group="8"}
        values: 1x10 2x10 3x20
    alert_rule_test:
      - eval_time: 9m
        alertname: GreyLeaderFlapping
        exp_alerts:
          - exp_labels: {severity: warning, job: grey, instance: "node-1:10080", group: "7"}
            exp_annotations:
              summary: "Leader changing frequently"
              runbook: "docs/runbook.md#greyleaderflapping"

  - interval: 15s
    name: latency and lag
    input_series:
      - series: grey_request_latency_p99{job="grey", instance="node-1:10080"}
        values: 0.2x40
      - series: grey_request_latency_p99{job="grey", instance="node-2:10080"}
        values: 0.09x40
      - series: grey_replication_lag{job="grey", instance="node-1:10080"}
        values: 1001x40
      - series: grey_replication_lag{job="grey", instance="node-2:10080"}
        values: 1000x40
    alert_rule_test:
      - eval_time: 6m
        alertname: GreyHighLatency
        exp_alerts:
          - exp_labels: {severity: warning, job: grey, instance: "node-1:10080"}
            exp_annotations:
              summary: "High request latency"
              runbook: "docs/runbook.md#greyhighlatency"
      - eval_time: 6m
        alertname: GreyReplicationLag
        exp_alerts:
          - exp_labels: {severity: warning, job: grey, instance: "node-1:10080"}
            exp_annotations:
              summary: "A replica is far behind its leader"
              runbook: "docs/runbook.md#greyreplicationlag"

  - interval: 15s
    name: certificates of 29, 6 and 31 days, and one that cannot be used
    input_series:
      - series: grey_tls_expiry_timestamp_seconds{job="grey", instance="node-1:10080", file="cert_file"}
        values: 2505600x300
      - series: grey_tls_expiry_timestamp_seconds{job="grey", instance="node-2:10080", file="ca_file"}
        values: 518400x300
      - series: grey_tls_expiry_timestamp_seconds{job="grey", instance="node-3:10080", file="cert_file"}
        values: 2688400x300
      - series: grey_tls_reload_failures_total{job="grey", instance="node-3:10080"}
        values: 0x240 1x60
    alert_rule_test:
      - eval_time: 70m
        alertname: GreyCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, job: grey, instance: "node-1:10080", file: cert_file}
            exp_annotations:
              summary: "A file in security.tls expires within 30 days"
              runbook: "docs/runbook.md#greycertificateexpires"
          - exp_labels: {severity: warning, job: grey, instance: "node-2:10080", file: ca_file}
            exp_annotations:
              summary: "A file in security.tls expires within 30 days"
              runbook: "docs/runbook.md#greycertificateexpires"
      - eval_time: 70m
        alertname: GreyCertificateExpiresSoon
        exp_alerts:
          - exp_labels: {severity: critical, job: grey, instance: "node-2:10080", file: ca_file}
            exp_annotations:
              summary: "A file in security.tls expires within 7 days; nodes will then reject each other"
              runbook: "docs/runbook.md#greycertificateexpiressoon"
      - eval_time: 62m
        alertname: GreyCertificateNotUsed
        exp_alerts:
          - exp_labels: {severity: warning, job: grey, instance: "node-3:10080"}
            exp_annotations:
              summary: "TLS reload failed; the previous certificate and key remain active"
              runbook: "docs/runbook.md#greycertificatenotused"

  - interval: 15s
    name: a failed reload that lasts and is then resolved
    input_series:
      - series: grey_config_reload_failed{instance="edited"}
        values: 1x40 0x10
      - series: grey_config_reload_failed{instance="unchanged"}
        values: 0x50
    alert_rule_test:
      - eval_time: 4m
        alertname: GreyConfigReloadFailed
        exp_alerts: []
      - eval_time: 6m
        alertname: GreyConfigReloadFailed
        exp_alerts:
          - exp_labels: {severity: warning, instance: edited}
            exp_annotations:
              summary: "Configuration reload failed; the node cannot restart until its file is corrected"
              runbook: "docs/runbook.md#greyconfigreloadfailed"
      - eval_time: 11m
        alertname: GreyConfigReloadFailed
        exp_alerts: []

  - interval: 15s
    name: a pending restart that lasts and is then resolved
    input_series:
      - series: grey_config_restart_pending{instance="edited"}
        values: 1x260 0x10
      - series: grey_config_restart_pending{instance="unchanged"}
        values: 0x270
    alert_rule_test:
      - eval_time: 59m
        alertname: GreyConfigRestartPending
        exp_alerts: []
      - eval_time: 61m
        alertname: GreyConfigRestartPending
        exp_alerts:
          - exp_labels: {severity: warning, instance: edited}
            exp_annotations:
              summary: "Changed settings need a restart; greyctl cluster status names them"
              runbook: "docs/runbook.md#greyconfigrestartpending"
      - eval_time: 66m
        alertname: GreyConfigRestartPending
        exp_alerts: []

  - interval: 15s
    name: unavailable encryption keys, brief and lasting
    input_series:
      - series: grey_encryption_keys_unavailable{instance="brief"}
        values: 0x8 1x4
      - series: grey_encryption_keys_unavailable{instance="lasting"}
        values: 1x13
    alert_rule_test:
      - eval_time: 3m
        alertname: GreyEncryptionKeysUnavailable
        exp_alerts:
          - exp_labels: {severity: critical, instance: lasting}
            exp_annotations:
              summary: "The encryption keys are unavailable; do not restart the node"
              runbook: "docs/runbook.md#greyencryptionkeysunavailable"

  - interval: 15s
    name: a plaintext node among encrypted ones, and a cluster without encryption
    input_series:
      - series: grey_encryption_enabled{job="mixed", instance="encrypted"}
        values: 1x48
      - series: grey_encryption_enabled{job="mixed", instance="plaintext"}
        values: 0x48
      - series: grey_encryption_enabled{job="plain", instance="other"}
        values: 0x48
    alert_rule_test:
      - eval_time: 11m
        alertname: GreyNodeNotEncrypted
        exp_alerts:
          - exp_labels: {severity: warning, job: mixed, instance: plaintext}
            exp_annotations:
              summary: "The node stores plaintext, although other nodes encrypt their data"
              runbook: "docs/runbook.md#greynodenotencrypted"

  - interval: 15s
    name: stuck locks, brief and lasting
    input_series:
      - series: grey_txn_stuck_locks{instance="brief"}
        values: 0+0x14 1+0x6
      - series: grey_txn_stuck_locks{instance="lasting"}
        values: 2+0x20
    alert_rule_test:
      - eval_time: 4m
        alertname: GreyStuckLocks
        exp_alerts:
          - exp_labels: {severity: critical, instance: lasting}
            exp_annotations:
              summary: "Unresolved transactions block keys; greyctl cluster status names the shards"
              runbook: "docs/runbook.md#greystucklocks"

  - interval: 15s
    name: a slow disk and a cut link, one brief and one lasting
    input_series:
      - series: grey_raft_disk_slow{instance="brief"}
        values: 0+0x12 1+0x8
      - series: grey_raft_disk_slow{instance="lasting"}
        values: 1+0x20
      - series: grey_peer_relayed_links{instance="brief"}
        values: 0+0x12 1+0x8
      - series: grey_peer_relayed_links{instance="lasting"}
        values: 1+0x20
    alert_rule_test:
      - eval_time: 4m
        alertname: GreySlowDisk
        exp_alerts:
          - exp_labels: {severity: warning, instance: lasting}
            exp_annotations:
              summary: "A disk is much slower than its peers; leadership has moved away from the node"
              runbook: "docs/runbook.md#greyslowdisk"
      - eval_time: 4m
        alertname: GreyLinkRelayed
        exp_alerts:
          - exp_labels: {severity: warning, instance: lasting}
            exp_annotations:
              summary: "Two nodes reach each other only through a third; greyctl cluster status names them"
              runbook: "docs/runbook.md#greylinkrelayed"

  - interval: 15s
    name: a node that stays down, one that restarts, and another job's target
    input_series:
      - series: up{instance="down", job="grey"}
        values: 0x20
      - series: up{instance="restarted", job="grey"}
        values: 1x10 0x6
      - series: up{instance="down", job="other"}
        values: 0x20
    alert_rule_test:
      - eval_time: 4m
        alertname: GreyNodeDown
        exp_alerts:
          - exp_labels: {severity: critical, job: grey, instance: down}
            exp_annotations:
              summary: "A node is down, or Prometheus cannot reach it"
              runbook: "docs/runbook.md#greynodedown"

  - interval: 15s
    name: a crash loop, one restart, and another program's crash loop
    input_series:
      - series: process_start_time_seconds{instance="looping"}
        values: 0+15x20
      - series: process_start_time_seconds{instance="once"}
        values: 0x10 150x10
      - series: process_start_time_seconds{instance="other"}
        values: 0+15x20
      - series: grey_restart_pending{instance="looping"}
        values: 0x20
      - series: grey_restart_pending{instance="once"}
        values: 0x20
    alert_rule_test:
      - eval_time: 4m
        alertname: GreyNodeRestarting
        exp_alerts:
          - exp_labels: {severity: warning, instance: looping}
            exp_annotations:
              summary: "greyd restarted more than three times in 30 minutes"
              runbook: "docs/runbook.md#greynoderestarting"

  - interval: 15s
    name: two shards without a leader, and an election
    input_series:
      - series: grey_raft_leaderless_groups{instance="lasting"}
        values: 2x20
      - series: grey_raft_leaderless_groups{instance="brief"}
        values: 0x14 1x1 0x4
    alert_rule_test:
      - eval_time: 4m
        alertname: GreyNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, instance: lasting}
            exp_annotations:
              summary: "A node knows no leader for some of its shards"
              runbook: "docs/runbook.md#greynoleader"

  - interval: 15s
    name: 6% and 4% of failures, and errors of the client
    input_series:
      - series: grey_kv_requests_total{instance="six", code="ok"}
        values: 0+94x40
      - series: grey_kv_requests_total{instance="six", code="no_quorum"}
        values: 0+3x40
      - series: grey_kv_requests_total{instance="six", code="busy"}
        values: 0+3x40
      - series: grey_kv_requests_total{instance="four", code="ok"}
        values: 0+96x40
      - series: grey_kv_requests_total{instance="four", code="no_quorum"}
        values: 0+4x40
      - series: grey_kv_requests_total{instance="client", code="not_found"}
        values: 0+100x40
    alert_rule_test:
      - eval_time: 8m
        alertname: GreyRequestsFailing
        exp_alerts:
          - exp_labels: {severity: critical, instance: six}
            exp_annotations:
              summary: "More than 5% of a node's key operations fail"
              runbook: "docs/runbook.md#greyrequestsfailing"

  - interval: 15s
    name: connections refused now and long ago
    input_series:
      - series: grey_connections_refused_total{instance="now"}
        values: 0x10 5x10
      - series: grey_connections_refused_total{instance="earlier"}
        values: 5x20
    alert_rule_test:
      - eval_time: 4m
        alertname: GreyConnectionsRefused
        exp_alerts:
          - exp_labels: {severity: warning, instance: now}
            exp_annotations:
              summary: "A node refuses clients because it lacks file descriptors"
              runbook: "docs/runbook.md#greyconnectionsrefused"

  - interval: 15s
    name: disks that last three hours and ten, and a single large write
    input_series:
      - series: grey_raft_disk_free_bytes{instance="three"}
        values: 720-1x200
      - series: grey_raft_disk_free_bytes{instance="ten"}
        values: 2400-1x200
      - series: grey_raft_disk_free_bytes{instance="step"}
        values: 1000x20 800x180
    alert_rule_test:
      - eval_time: 45m
        alertname: GreyDiskFillingUp
        exp_alerts:
          - exp_labels: {severity: warning, instance: three}
            exp_annotations:
              summary: "At the current rate, a data disk will be full within four hours"
              runbook: "docs/runbook.md#greydiskfillingup"

  - interval: 15s
    name: storage quotas
    input_series:
      - series: grey_kv_quota_used_bytes{instance="one", prefix="full/"}
        values: 100x80
      - series: grey_kv_quota_limit_bytes{instance="one", prefix="full/"}
        values: 100x80
      - series: grey_kv_quota_used_bytes{instance="one", prefix="near/"}
        values: 95x80
      - series: grey_kv_quota_limit_bytes{instance="one", prefix="near/"}
        values: 100x80
      - series: grey_kv_quota_used_bytes{instance="one", prefix="deleted/"}
        values: 0x80
      - series: grey_kv_quota_limit_bytes{instance="one", prefix="deleted/"}
        values: 0x80
    alert_rule_test:
      - eval_time: 16m
        alertname: GreyQuotaNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, prefix: near/}
            exp_annotations:
              summary: "A key prefix uses more than 90% of its storage quota"
              runbook: "docs/runbook.md#greyquotanearlyfull"
      - eval_time: 16m
        alertname: GreyQuotaExceeded
        exp_alerts:
          - exp_labels: {severity: warning, prefix: full/}
            exp_annotations:
              summary: "A key prefix has reached its storage quota; its writes are refused"
              runbook: "docs/runbook.md#greyquotaexceeded"

  - interval: 15s
    name: full disks, and log lanes that fail or hang
    input_series:
      - series: grey_raft_disk_nearly_full{instance="both"}
        values: 1x20
      - series: grey_raft_log_no_space{instance="both", lane="0"}
        values: 1x20
      - series: grey_raft_disk_nearly_full{instance="log"}
        values: 0x20
      - series: grey_raft_log_no_space{instance="log", lane="0"}
        values: 1x20
      - series: grey_raft_disk_nearly_full{instance="brief"}
        values: 0x14 1x6
      - series: grey_raft_log_failed{instance="failed", lane="0"}
        values: 0x20
      - series: grey_raft_log_failed{instance="failed", lane="1"}
        values: 0x14 1x6
      - series: grey_raft_log_failed{instance="brief", lane="0"}
        values: 0x20
      - series: grey_raft_log_hung{instance="hung", lane="0"}
        values: 1x20
      - series: grey_raft_log_hung{instance="brief", lane="0"}
        values: 0x14 1x6
    alert_rule_test:
      - eval_time: 4m
        alertname: GreyDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, instance: both}
            exp_annotations:
              summary: "A data disk is full; writes may be refused"
              runbook: "docs/runbook.md#greydiskfull"
          - exp_labels: {severity: critical, instance: log}
            exp_annotations:
              summary: "A data disk is full; writes may be refused"
              runbook: "docs/runbook.md#greydiskfull"
      - eval_time: 4m
        alertname: GreyLogFailed
        exp_alerts:
          - exp_labels: {severity: critical, instance: failed}
            exp_annotations:
              summary: "The Raft log failed; its replicas are down until the node restarts"
              runbook: "docs/runbook.md#greylogfailed"
      - eval_time: 4m
        alertname: GreyLogHung
        exp_alerts:
          - exp_labels: {severity: critical, instance: hung}
            exp_annotations:
              summary: "Writes to the Raft log do not complete"
              runbook: "docs/runbook.md#greyloghung"

  - interval: 15s
    name: findings at startup are reported for an hour
    input_series:
      - series: process_start_time_seconds{instance="found"}
        values: 0x260
      - series: process_start_time_seconds{instance="intact"}
        values: 0x260
      - series: grey_raft_log_damaged{instance="found", lane="0"}
        values: 1x260
      - series: grey_raft_log_damaged{instance="intact", lane="0"}
        values: 0x260
      - series: grey_raft_older_copies_total{instance="found"}
        values: 8x260
      - series: grey_raft_older_copies_total{instance="intact"}
        values: 0x260
    alert_rule_test:
      - eval_time: 1m
        alertname: GreyLogCorrupt
        exp_alerts:
          - exp_labels: {severity: warning, instance: found}
            exp_annotations:
              summary: "A node found corruption in its Raft log at startup"
              runbook: "docs/runbook.md#greylogcorrupt"
      - eval_time: 1m
        alertname: GreyDataRolledBack
        exp_alerts:
          - exp_labels: {severity: warning, instance: found}
            exp_annotations:
              summary: "A node started from an old copy of its data directory"
              runbook: "docs/runbook.md#greydatarolledback"
      - eval_time: 61m
        alertname: GreyLogCorrupt
        exp_alerts: []
      - eval_time: 61m
        alertname: GreyDataRolledBack
        exp_alerts: []

  - interval: 15s
    name: a replica that stays corrupt, and one rebuilt between two scrapes
    input_series:
      - series: grey_kv_corrupt_replicas{instance="lasting"}
        values: 1x280
      - series: grey_kv_corrupt_replicas{instance="rebuilt"}
        values: 0x280
      - series: grey_kv_corruptions_total{instance="rebuilt"}
        values: 0x4 1x276
    alert_rule_test:
      - eval_time: 4m
        alertname: GreyCorruptReplica
        exp_alerts:
          - exp_labels: {severity: critical, instance: lasting}
            exp_annotations:
              summary: "A replica is corrupt, or was within the last hour"
              runbook: "docs/runbook.md#greycorruptreplica"
          - exp_labels: {severity: critical, instance: rebuilt}
            exp_annotations:
              summary: "A replica is corrupt, or was within the last hour"
              runbook: "docs/runbook.md#greycorruptreplica"
      - eval_time: 65m
        alertname: GreyCorruptReplica
        exp_alerts:
          - exp_labels: {severity: critical, instance: lasting}
            exp_annotations:
              summary: "A replica is corrupt, or was within the last hour"
              runbook: "docs/runbook.md#greycorruptreplica"

  - interval: 15s
    name: a backup three days before time 0, and a recent one on a node that then loses the metric
    input_series:
      - series: grey_kv_last_backup_timestamp_seconds{instance="a", job="old"}
        values: -259200x280
      - series: grey_kv_last_backup_timestamp_seconds{instance="a", job="recent"}
        values: -259200x280
      - series: grey_kv_last_backup_timestamp_seconds{instance="b", job="recent"}
        values: 1x4 -259200x276
      - series: grey_kv_last_backup_timestamp_seconds{instance="a", job="continuous"}
        values: -259200x280
      - series: grey_kv_restore_point_timestamp_seconds{instance="a", job="continuous"}
        values: 0+15x280
      - series: grey_kv_restore_point_timestamp_seconds{instance="a", job="old"}
        values: -259200x280
    alert_rule_test:
      - eval_time: 69m
        alertname: GreyBackupMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: old}
            exp_annotations:
              summary: "No backup has completed in two days"
              runbook: "docs/runbook.md#greybackupmissing"

  - interval: 15s
    name: a comparison is overdue for all nodes of one cluster, and for one cut-off node of another
    input_series:
      - series: grey_kv_verify_overdue{instance="a", job="overdue"}
        values: 1x280
      - series: grey_kv_verify_overdue{instance="a", job="cut-off"}
        values: 1x280
      - series: grey_kv_verify_overdue{instance="b", job="cut-off"}
        values: 0x280
    alert_rule_test:
      - eval_time: 59m
        alertname: GreyVerifyOverdue
        exp_alerts: []
      - eval_time: 62m
        alertname: GreyVerifyOverdue
        exp_alerts:
          - exp_labels: {severity: warning, job: overdue}
            exp_annotations:
              summary: "No comparison has found all replicas equal for twice verify_period"
              runbook: "docs/runbook.md#greyverifyoverdue"

  - interval: 15s
    name: a repository is overdue for most nodes of one cluster, and for one cut-off node of another
    input_series:
      - series: grey_kv_backup_repositories_overdue{instance="a", job="overdue"}
        values: 1x30
      - series: grey_kv_backup_repositories_overdue{instance="b", job="overdue"}
        values: 1x30
      - series: grey_kv_backup_repositories_overdue{instance="c", job="overdue"}
        values: 0x30
      - series: grey_kv_backup_repositories_overdue{instance="a", job="cut-off"}
        values: 1x30
      - series: grey_kv_backup_repositories_overdue{instance="b", job="cut-off"}
        values: 0x30
      - series: grey_kv_backup_repositories_overdue{instance="c", job="cut-off"}
        values: 0x30
    alert_rule_test:
      - eval_time: 4m
        alertname: GreyBackupOverdue
        exp_alerts: []
      - eval_time: 6m
        alertname: GreyBackupOverdue
        exp_alerts:
          - exp_labels: {severity: warning, job: overdue}
            exp_annotations:
              summary: "A backup repository has no recent restore point; greyctl cluster status names it"
              runbook: "docs/runbook.md#greybackupoverdue"
