# Scrapes the nodes of a cluster; each serves /metrics on network.metrics_addr.
global:
  # The alert rules need several samples per window: keep this at 15 s or less.
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: grey
    static_configs:
      - targets:
        - node-1.grey.internal:10080
        - node-2.grey.internal:10080
        - node-3.grey.internal:10080
