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
            exp_annotations: {summary: "Repeated leader elections"}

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
            exp_annotations: {summary: "Leader changing frequently"}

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
            exp_annotations: {summary: "High request latency"}
      - eval_time: 6m
        alertname: GreyReplicationLag
        exp_alerts:
          - exp_labels: {severity: warning, job: grey, instance: "node-1:10080"}
            exp_annotations: {summary: "A replica is far behind its leader"}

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
            exp_annotations: {summary: "A file in security.tls expires within 30 days"}
          - exp_labels: {severity: warning, job: grey, instance: "node-2:10080", file: ca_file}
            exp_annotations: {summary: "A file in security.tls expires within 30 days"}
      - eval_time: 70m
        alertname: GreyCertificateExpiresSoon
        exp_alerts:
          - exp_labels: {severity: critical, job: grey, instance: "node-2:10080", file: ca_file}
            exp_annotations:
              summary: "A file in security.tls expires within 7 days; nodes will then reject each other"
      - eval_time: 62m
        alertname: GreyCertificateNotUsed
        exp_alerts:
          - exp_labels: {severity: warning, job: grey, instance: "node-3:10080"}
            exp_annotations:
              summary: "TLS reload failed; the previous certificate and key remain active"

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
      - eval_time: 4m
        alertname: GreyLinkRelayed
        exp_alerts:
          - exp_labels: {severity: warning, instance: lasting}
            exp_annotations:
              summary: "Two nodes reach each other only through a third; greyctl cluster status names them"
