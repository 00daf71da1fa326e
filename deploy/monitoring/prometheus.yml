# SPDX-License-Identifier: Apache-2.0
# Prometheus beside the system in Compose; in Swarm, prometheus-swarm.yml. docs/deployment/monitoring.md.
global:
  scrape_interval: 15s
  scrape_timeout: 10s
  evaluation_interval: 15s

rule_files: [rules.yml]

scrape_configs:
  # Every address of each name is a process of its own; a name that is not there gives no targets.
  - job_name: flexiconnect
    metrics_path: /metrics
    # Off loopback /metrics is for administrators.
    authorization:
      credentials_file: /run/secrets/admin_token
    dns_sd_configs:
      - type: A
        port: 80
        refresh_interval: 5s
        names:
          - broker-service
          - authentication-service
          - logger-service
          - mail-service
          - listener-service
          - front-end
    relabel_configs:
      - source_labels: [__meta_dns_name]
        regex: (?:tasks\.)?(.+?)\.?
        target_label: service

  # The proxy's own figures: requests by status, whether the name is found.
  - job_name: proxy
    dns_sd_configs:
      - {type: A, port: 2080, refresh_interval: 5s, names: [caddy]}
