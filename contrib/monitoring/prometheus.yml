# One job for each cluster; alerts.yml expects job names that begin with "raftfs".
# Each node needs a metrics.address that Prometheus can reach: raftfs-monitor(8).
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: raftfs
    static_configs:
      - targets: ["192.0.2.1:7103", "192.0.2.2:7103", "192.0.2.3:7103"]
