# SPDX-License-Identifier: Apache-2.0
# Adds flows with a journal in PostgreSQL to deploy/swarm.yml. deploy/swarm-options decides which stacks get it. Relative paths start in deploy/.
#
#   FLOWS_FILE     the configuration file with the flows
#   FLOWS_DIGEST   changes with the files under `configs`: a config is immutable, so new content needs a new name
#   FLOWS_KIND     none: that file is no-flows.toml, so the next deployment may omit FLOWS
version: "3.8"

x-flows: &flows
  environment:
    FLEXI_CONFIG: /etc/flexiconnect/flows.toml
    FLEXI_JOURNAL_URL_FILE: /run/secrets/journal_url
  secrets: [journal_url]
  configs:
    - {source: flows, target: /etc/flexiconnect/flows.toml}

services:
  broker-service:
    <<: *flows
    networks: [journal]
    deploy:
      labels: {flexiconnect.flows: "${FLOWS_KIND:-own}"}

  # Delivers what the flows' RabbitMQ queues still hold. It does not connect to the journal, but journal.url decides which options are valid.
  listener-service: *flows

  postgres:
    networks: [journal]

  journal-setup:
    image: postgres:15
    entrypoint: [bash, /create-database]
    user: "10001:10001"
    read_only: true
    cap_drop: [ALL]
    secrets: [postgres_password, journal_password]
    configs:
      - {source: create_database, target: /create-database}
    volumes:
      - {type: tmpfs, target: /var/lib/postgresql/data}  # instead of the image's anonymous volume
    networks: [journal]
    healthcheck: {test: ["CMD", "test", "-e", "/dev/shm/ready"], interval: 5s, timeout: 30s, retries: 6, start_period: 5m}
    logging:
      driver: json-file
      options: {max-size: 10m, max-file: "3"}
    deploy:
      replicas: 1
      endpoint_mode: dnsrr
      restart_policy: {condition: any, delay: 5s}
      resources:
        limits: {cpus: "1", memory: 64M}
      placement:
        constraints: ["node.labels.flexiconnect.data == true"]  # the node that has the image

# Not `users`: the mail service is in that network, and the broker must not reach it.
networks:
  journal: {driver: overlay, internal: true}

configs:
  flows:
    name: ${STACK:-flexiconnect}_flows_${FLOWS_DIGEST:-0}
    file: ${FLOWS_FILE:-./shared-journal/flows.toml}
  create_database:
    name: ${STACK:-flexiconnect}_create_database_${FLOWS_DIGEST:-0}
    file: ./shared-journal/create-database

secrets:
  journal_password: {external: true, name: "${STACK:-flexiconnect}_journal_password"}
  journal_url: {external: true, name: "${STACK:-flexiconnect}_journal_url"}
