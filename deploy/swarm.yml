# SPDX-License-Identifier: Apache-2.0
# FlexiConnect on Docker Swarm: `make swarm-deploy`, which also makes the secrets. docs/deployment/swarm.md is its manual.
#
#   IMAGES, TAG              where the images are, and which: ${IMAGES}/broker-service:${TAG}
#   PUBLISH_MODE             ingress: the proxy's ports on every node, by the routing mesh; host: on the nodes that run the proxy
#   PROXY_ENDPOINT, PROXY_ORDER  follow from it (deploy/swarm.mk): vip and start-first, or dnsrr and stop-first
#   SITE, BACKEND            names of the page's site and the broker's
#   BROKER_URL, ORIGINS      where the browser finds the broker, and the page's origins, which may administer
#   MAX_BODY_BYTES           the largest request body that the proxy accepts
#   MONGO_IMAGE, RABBITMQ_IMAGE  other versions, such as those that created the volumes
#   ENDPOINT_MODE            dnsrr, or vip, which wants IPVS; our services ask for tasks by name
version: "3.8"

x-deploy: &deploy
  replicas: 2
  endpoint_mode: ${ENDPOINT_MODE:-dnsrr}
  update_config: &update
    # The new task is healthy before the old one is stopped; one that does not get healthy, or does not stay so, takes the whole service back.
    order: start-first
    parallelism: 1
    delay: 3s
    monitor: 15s
    max_failure_ratio: 0
    failure_action: rollback
  rollback_config: &rollback
    order: start-first
    parallelism: 1
    monitor: 10s
    failure_action: pause
  restart_policy:
    condition: any
    delay: 2s
  resources: &resources
    limits: {cpus: "2", memory: 512M}
    reservations: {cpus: "0.05", memory: 64M}

x-service: &service
  user: "10001:10001"
  read_only: true
  cap_drop: [ALL]
  # Longer than the drain, stop_grace (8 s by default), and than the 2 s that it may take to hang when all else fails.
  stop_grace_period: 15s
  healthcheck: &health
    test: ["CMD", "flexiconnect", "healthcheck"]
    interval: 5s
    # Docker starts a program for each check. On a busy host that takes seconds, on all tasks at once: less patience would stop all of them.
    timeout: 30s
    retries: 4
    start_period: 20s
  logging: &logging
    driver: json-file
    options: {max-size: 10m, max-file: "3"}
  deploy: *deploy

# A new task is healthy once it has reached its database. From then on it need only be alive, so an outage restarts
# nothing. The broker does not use this: it must be able to start, and to spool, while RabbitMQ is down.
x-ready-once: &ready-once
  <<: *health
  test: ["CMD", "env", "HEALTHCHECK_READY_ONCE=/dev/shm/ready", "flexiconnect", "healthcheck"]
  start_period: 1m

x-environment: &environment
  FLEXI_PROFILE: container
  FLEXI_ADMIN_TOKEN_FILE: /run/secrets/admin_token
  # Swarm takes a task out of the names 2 s before it stops it: who asks more often has left it by then.
  FLEXI_HTTP_CLIENT_RESOLVE_INTERVAL: 1s
  FLEXI_GRPC_CLIENT_RESOLVE_INTERVAL: 1s
  FLEXI_RPC_CLIENT_RESOLVE_INTERVAL: 1s
  # RabbitMQ gives messages to a lost node's consumers for up to three heartbeats, and their callers get 504. That must
  # end before Swarm has replaced the node's tasks, which takes at least 15 s.
  FLEXI_AMQP_HEARTBEAT: 4s

# What keeps data: one task, on the node that has its volume, and never two at once.
x-database-health: &database-health {interval: 5s, timeout: 30s, retries: 6, start_period: 5m}

x-database: &database
  logging: *logging
  stop_grace_period: 1m
  deploy: &database-deploy
    replicas: 1
    endpoint_mode: dnsrr  # a virtual address forgets connections that are silent for 15 minutes
    update_config: &database-update
      order: stop-first
      parallelism: 1
      monitor: 30s
      failure_action: rollback
    rollback_config: {order: stop-first, parallelism: 1, monitor: 30s, failure_action: pause}
    restart_policy: {condition: any, delay: 5s}
    resources:
      limits: {cpus: "2", memory: 2G}
      reservations: {cpus: "0.1", memory: 256M}
    placement:
      max_replicas_per_node: 1
      constraints: ["node.labels.flexiconnect.data == true"]

services:
  caddy:
    image: ${IMAGES:-flexiconnect}/micro-caddy:${TAG:-latest}
    user: "10001:10001"
    read_only: true
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE]  # what its program's file asks for
    environment:
      SITE: ${SITE:-localhost}
      BACKEND: ${BACKEND:-backend.localhost}
      MAX_BODY_BYTES: ${MAX_BODY_BYTES:-2000000}
      UPSTREAM_KEEPALIVE: 2s
      # All tasks of a service, whether it has a virtual address or not.
      FRONT_END_HOST: tasks.front-end
      BROKER_HOST: tasks.broker-service
    healthcheck:
      <<: *health
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:2080/healthz"]
    networks: [edge]
    ports:
      - {target: 80, published: "${HTTP_PORT:-80}", protocol: tcp, mode: "${PUBLISH_MODE:-ingress}"}
      - {target: 443, published: "${HTTPS_PORT:-443}", protocol: tcp, mode: "${PUBLISH_MODE:-ingress}"}
    volumes: ["caddy-data:/data", {type: tmpfs, target: /config}]
    stop_grace_period: 30s
    logging: *logging
    deploy:
      <<: *deploy
      replicas: ${PROXY_REPLICAS:-2}
      endpoint_mode: ${PROXY_ENDPOINT:-vip}
      update_config:
        <<: *update
        order: ${PROXY_ORDER:-start-first}
      rollback_config:
        <<: *rollback
        order: ${PROXY_ORDER:-start-first}

  front-end:
    <<: *service
    image: ${IMAGES:-flexiconnect}/front-end:${TAG:-latest}
    environment:
      FLEXI_PROFILE: container
      # Longer than UPSTREAM_KEEPALIVE, the time that the proxy keeps a connection that nothing goes over: none is closed under a request.
      FLEXI_HTTP_DRAIN_LINGER: &linger 3s
      BROKER_URL: ${BROKER_URL:-https://backend.localhost}
    networks: [edge]

  broker-service:
    <<: *service
    image: ${IMAGES:-flexiconnect}/broker-service:${TAG:-latest}
    environment:
      <<: *environment
      AMQP_URI_FILE: /run/secrets/amqp_uri
      FLEXI_SPOOL_DIRECTORY: /var/spool/flexiconnect
      TMPDIR: /var/tmp
      FLEXI_HTTP_DRAIN_LINGER: *linger
      FLEXI_HTTP_TRUSTED_PROXIES: ${TRUSTED_PROXIES:-10.0.0.0/8}
      FLEXI_HTTP_ALLOWED_ORIGINS: ${ORIGINS:-https://localhost}
      # Mail goes by the queue and the listener, and by nothing else: the broker is in no network with the mail service.
      FLEXI_PEERS_MAIL: ""
      FLEXI_BROKER_MAIL_FORBIDDEN: http,grpc,rpc
    networks: [edge, services, queue]
    secrets: [amqp_uri, admin_token]
    volumes:
      # Of this task alone, and gone with it: keys of the last day, notes of what is on its way.
      - {type: volume, target: /var/lib/flexiconnect}
      # What is accepted while RabbitMQ is away; tasks of one node share it, and take over what another left.
      - broker-spool:/var/spool/flexiconnect
      # S3 objects and Parquet and Avro files are assembled here. They may be larger than the memory limit.
      - {type: volume, target: /var/tmp}

  authentication-service:
    <<: *service
    image: ${IMAGES:-flexiconnect}/authentication-service:${TAG:-latest}
    healthcheck: *ready-once
    environment:
      <<: *environment
      DSN_FILE: /run/secrets/dsn
      FLEXI_AUTHENTICATION_TOKEN_KEY_FILE: /run/secrets/token_key
      FLEXI_AUTHENTICATION_ADMINISTRATORS: ${ADMINISTRATORS:-}
      FLEXI_EXAMPLE_USER: ${EXAMPLE_USER:-no}
    networks: [services, workers, users]
    secrets: [dsn, admin_token, token_key]

  logger-service:
    <<: *service
    image: ${IMAGES:-flexiconnect}/logger-service:${TAG:-latest}
    healthcheck: *ready-once
    environment:
      <<: *environment
      MONGO_URI_FILE: /run/secrets/mongo_uri
    networks: [services, workers, logs]
    secrets: [mongo_uri, admin_token]

  mail-service:
    <<: *service
    image: ${IMAGES:-flexiconnect}/mail-service:${TAG:-latest}
    healthcheck: *ready-once
    environment:
      <<: *environment
      DSN_FILE: /run/secrets/dsn
      MAIL_HOST: ${MAIL_HOST:-mailhog}
      MAIL_PORT: ${MAIL_PORT:-1025}
      MAIL_ENCRYPTION: ${MAIL_ENCRYPTION:-}
      MAIL_USERNAME: ${MAIL_USERNAME:-}
      MAIL_DOMAIN: ${MAIL_DOMAIN:-example.com}
      FROM_NAME: ${FROM_NAME:-FlexiConnect}
      FROM_ADDRESS: ${FROM_ADDRESS:-flexiconnect@example.com}
    networks: [workers, users, smtp]
    secrets: [dsn, admin_token]

  listener-service:
    <<: *service
    image: ${IMAGES:-flexiconnect}/listener-service:${TAG:-latest}
    healthcheck: *ready-once
    environment:
      <<: *environment
      AMQP_URI_FILE: /run/secrets/amqp_uri
    networks: [queue, workers]
    secrets: [amqp_uri, admin_token]

  postgres:
    <<: *database
    image: postgres:15
    environment:
      POSTGRES_DB: users
      POSTGRES_USER: postgres
      POSTGRES_PASSWORD_FILE: /run/secrets/postgres_password
    healthcheck: {<<: *database-health, test: ["CMD", "pg_isready", "-q", "-h", "127.0.0.1", "-U", "postgres", "-d", "users"]}
    networks: [users]
    secrets: [postgres_password]
    volumes: ["postgres-data:/var/lib/postgresql/data"]

  mongo:
    <<: *database
    image: ${MONGO_IMAGE:-mongo:8.0}
    environment:
      MONGO_INITDB_ROOT_USERNAME: admin
      MONGO_INITDB_ROOT_PASSWORD_FILE: /run/secrets/mongo_password
    healthcheck: {<<: *database-health, test: ["CMD", "bash", "-c", "</dev/tcp/$$HOSTNAME/27017"]}
    networks: [logs]
    secrets: [mongo_password]
    volumes: ["mongo-data:/data/db"]

  rabbitmq:
    <<: *database
    image: ${RABBITMQ_IMAGE:-rabbitmq:4.2-management}
    hostname: rabbitmq  # its data belong to the node of this name
    healthcheck: {<<: *database-health, test: ["CMD", "bash", "-c", "</dev/tcp/127.0.0.1/15672"]}
    networks: [queue]
    secrets:
      - {source: rabbitmq_settings, target: /etc/rabbitmq/conf.d/20-flexiconnect.conf}
    volumes: ["rabbitmq-data:/var/lib/rabbitmq"]

  # Catches mails instead of sending them: MAIL_HOST names another server, and `make swarm-stop SERVICE=mailhog` ends this one.
  mailhog:
    <<: *database
    image: axllent/mailpit:v1.27
    healthcheck: {<<: *database-health, test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:8025/"]}
    networks: [smtp]
    deploy:
      <<: *database-deploy
      resources:
        limits: {cpus: "1", memory: 256M}

# The broker is in no network with the mail service, and the proxy in none with a database. What is internal has no way out.
networks:
  edge: {driver: overlay}
  services: {driver: overlay, internal: true}
  queue: {driver: overlay, internal: true}
  workers: {driver: overlay, internal: true}
  users: {driver: overlay, internal: true}
  logs: {driver: overlay, internal: true}
  smtp: {driver: overlay}

volumes:
  caddy-data:
  broker-spool:
  postgres-data:
  mongo-data:
  rabbitmq-data:

# Made by `make swarm-secrets`; they and the volumes outlive the stack.
secrets:
  admin_token: {external: true, name: "${STACK:-flexiconnect}_admin_token"}
  token_key: {external: true, name: "${STACK:-flexiconnect}_token_key"}
  postgres_password: {external: true, name: "${STACK:-flexiconnect}_postgres_password"}
  dsn: {external: true, name: "${STACK:-flexiconnect}_dsn"}
  mongo_password: {external: true, name: "${STACK:-flexiconnect}_mongo_password"}
  mongo_uri: {external: true, name: "${STACK:-flexiconnect}_mongo_uri"}
  rabbitmq_settings: {external: true, name: "${STACK:-flexiconnect}_rabbitmq_settings"}
  amqp_uri: {external: true, name: "${STACK:-flexiconnect}_amqp_uri"}
