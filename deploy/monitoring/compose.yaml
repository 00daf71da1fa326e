# SPDX-License-Identifier: Apache-2.0
# Prometheus beside the system:
#   make up OVERRIDE=deploy/monitoring/compose.yaml      its page: http://127.0.0.1:9090
# Off loopback /metrics wants the administrator's token, so the front end is given it, too. Paths are seen from deploy/.
services:
  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=${METRICS_RETENTION:-15d}
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 512m
    volumes:
      - ./monitoring/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./monitoring/rules.yml:/etc/prometheus/rules.yml:ro
      - prometheus-data:/prometheus
    secrets: [admin_token]
    networks: [edge, services]
    ports: ["127.0.0.1:9090:9090"]
    logging:
      driver: json-file
      options: {max-size: 10m, max-file: "3"}

  front-end:
    environment: {FLEXI_ADMIN_TOKEN_FILE: /run/secrets/admin_token}
    secrets: [admin_token]

volumes:
  prometheus-data: {}
