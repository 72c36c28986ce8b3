# Scrapes the three local members of bin/cluster.
global:
  scrape_interval: 5s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: etcd
    static_configs:
      - targets: ["127.0.0.1:2379", "127.0.0.1:2389", "127.0.0.1:2399"]
