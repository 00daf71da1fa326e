# SPDX-License-Identifier: Apache-2.0
# Adds flows with a journal in PostgreSQL to deploy/compose.yaml. deploy/compose.mk decides which installations get it.
# Relative paths start in deploy/.
#
#   FLOWS_FILE     the configuration file with the flows
#   FLOWS_DIGEST   changes with that file, so that `up` replaces the containers that read it

x-flows: &flows
  labels: {flexiconnect.flows: "${FLOWS_DIGEST:-}"}
  secrets: [journal_url]
  volumes: ["${FLOWS_FILE:-./shared-journal/flows.toml}:/etc/flexiconnect/flows.toml:ro"]

x-environment: &environment
  FLEXI_CONFIG: /etc/flexiconnect/flows.toml
  FLEXI_JOURNAL_URL_FILE: /run/secrets/journal_url

services:
  broker-service:
    <<: *flows
    environment:
      <<: *environment
      # A new container has a new host name, but the same volumes.
      FLEXI_JOURNAL_HOST: broker-service
    depends_on:
      journal-setup: {condition: service_healthy}

  # Delivers what the flows' RabbitMQ queues still hold. It does not connect to the journal, but journal.url decides which options are valid.
  listener-service:
    <<: *flows
    environment: *environment

  journal-setup:
    image: postgres:15
    entrypoint: [bash, /create-database]
    restart: unless-stopped
    user: "10001:10001"
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 64m
    cpus: 1
    pids_limit: 50
    secrets: [postgres_password, journal_password]
    volumes: ["./shared-journal/create-database:/create-database:ro"]
    tmpfs: [/var/lib/postgresql/data]  # instead of the image's anonymous volume
    networks: [data]
    healthcheck:
      test: ["CMD", "test", "-e", "/dev/shm/ready"]
      interval: 3s
      timeout: 30s
      retries: 20
    logging:
      driver: json-file
      options: {max-size: 10m, max-file: "3"}
    depends_on:
      postgres: {condition: service_healthy}

secrets:
  journal_password: {file: "${SECRETS_FOLDER:-./secrets}/journal_password"}
  journal_url: {file: "${SECRETS_FOLDER:-./secrets}/journal_url"}
