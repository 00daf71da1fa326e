# SPDX-License-Identifier: Apache-2.0
# All of FlexiConnect on one Docker host: `make up`, which makes the secrets first. Compose v2 and docker-compose 1.29 read it.
#
#   IMAGES, TAG        where the images are, and which: ${IMAGES}/broker-service:${TAG}
#   PUBLISH            the host's address that the services' own ports are published on
#   PROXY_PUBLISH      likewise for the proxy's, with a colon after it; empty: every address. deploy/exposure.mk empties it in production
#   HTTP_PORT, HTTPS_PORT   the proxy's
#   SITE, BACKEND   the proxy's names of the page's site and the broker's; domains that lead here get certificates by themselves
#   BROKER_URL, ORIGINS      where the browser finds the broker, and the page's origins, which may administer
#   MAX_BODY_BYTES     the largest request body that the proxy accepts
#   MONGO_IMAGE, RABBITMQ_IMAGE   other versions, such as those that created the volumes
#   EXAMPLE_USER       yes: admin@example.com / verysecret is made in an empty database
#   FLEXI_PRODUCTION   true: callers need keys; false: anyone may call. It is passed on only if set, which deploy/exposure.mk does

x-image: &image
  restart: unless-stopped
  logging: &logging
    driver: json-file
    options: {max-size: 10m, max-file: "3"}

x-service: &service
  <<: *image
  user: "10001:10001"
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Longer than the drain (stop_grace, 8 s) and than the 2 s that it may take to hang when all else fails.
  stop_grace_period: 15s
  mem_limit: 512m
  cpus: 2
  pids_limit: 200

x-database: &database
  <<: *image
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 60s
  mem_limit: 1g
  cpus: 2
  pids_limit: 500

services:
  broker-service:
    <<: *service
    image: ${IMAGES:-flexiconnect}/broker-service:${TAG:-latest}
    build: {context: .., dockerfile: deploy/Dockerfile, target: broker-service}
    environment:
      FLEXI_PROFILE: container
      AMQP_URI_FILE: /run/secrets/amqp_uri
      FLEXI_ADMIN_TOKEN_FILE: /run/secrets/admin_token
      FLEXI_PRODUCTION:
      # In production, the broker refuses the example password unless this is yes.
      FLEXI_EXAMPLE_USER: ${EXAMPLE_USER:-auto}
      FLEXI_SPOOL_DIRECTORY: /var/spool/flexiconnect
      TMPDIR: /var/tmp
      FLEXI_HTTP_TRUSTED_PROXIES: ${EDGE_SUBNET:-172.30.80.0/24}
      FLEXI_HTTP_ALLOWED_ORIGINS: ${ORIGINS:-http://localhost:8081,http://127.0.0.1:8081,https://localhost}
    secrets: [amqp_uri, admin_token]
    volumes:
      - broker-data:/var/lib/flexiconnect
      - broker-spool:/var/spool/flexiconnect
      # S3 objects and Parquet and Avro files are assembled here. They may be larger than the memory limit.
      - broker-tmp:/var/tmp
    networks: [edge, services, data]
    ports:
      - "${PUBLISH:-127.0.0.1}:8080:80"
      - "${PUBLISH:-127.0.0.1}:50001:50001"
      - "${PUBLISH:-127.0.0.1}:5001:5001"
    depends_on:
      rabbitmq: {condition: service_healthy}
      authentication-service: {condition: service_healthy}
      logger-service: {condition: service_healthy}
      mail-service: {condition: service_healthy}

  authentication-service:
    <<: *service
    image: ${IMAGES:-flexiconnect}/authentication-service:${TAG:-latest}
    build: {context: .., dockerfile: deploy/Dockerfile, target: authentication-service}
    environment:
      FLEXI_PROFILE: container
      DSN_FILE: /run/secrets/dsn
      FLEXI_ADMIN_TOKEN_FILE: /run/secrets/admin_token
      FLEXI_PRODUCTION:
      FLEXI_AUTHENTICATION_TOKEN_KEY_FILE: /run/secrets/token_key
      FLEXI_EXAMPLE_USER: ${EXAMPLE_USER:-yes}
    secrets: [dsn, admin_token, token_key]
    networks: [services, data]
    # For tests by hand: it believes whoever reaches it where a log-in comes from, so it is never published to others.
    ports: ["127.0.0.1:8082:80"]
    depends_on:
      postgres: {condition: service_healthy}

  logger-service:
    <<: *service
    image: ${IMAGES:-flexiconnect}/logger-service:${TAG:-latest}
    build: {context: .., dockerfile: deploy/Dockerfile, target: logger-service}
    environment:
      FLEXI_PROFILE: container
      MONGO_URI_FILE: /run/secrets/mongo_uri
      FLEXI_ADMIN_TOKEN_FILE: /run/secrets/admin_token
      FLEXI_PRODUCTION:
    secrets: [mongo_uri, admin_token]
    networks: [services, data]
    depends_on:
      mongo: {condition: service_healthy}

  mail-service:
    <<: *service
    image: ${IMAGES:-flexiconnect}/mail-service:${TAG:-latest}
    build: {context: .., dockerfile: deploy/Dockerfile, target: mail-service}
    environment:
      FLEXI_PROFILE: container
      # The ledger of the mails that were sent.
      DSN_FILE: /run/secrets/dsn
      FLEXI_ADMIN_TOKEN_FILE: /run/secrets/admin_token
      FLEXI_PRODUCTION:
      MAIL_HOST: ${MAIL_HOST:-mailhog}
      MAIL_PORT: ${MAIL_PORT:-1025}
      MAIL_ENCRYPTION: ${MAIL_ENCRYPTION:-}
      MAIL_DOMAIN: ${MAIL_DOMAIN:-localhost}
      FROM_NAME: ${FROM_NAME:-FlexiConnect}
      FROM_ADDRESS: ${FROM_ADDRESS:-flexiconnect@example.com}
    secrets: [dsn, admin_token]
    networks: [services, data]
    depends_on:
      postgres: {condition: service_healthy}
      mailhog: {condition: service_healthy}

  listener-service:
    <<: *service
    image: ${IMAGES:-flexiconnect}/listener-service:${TAG:-latest}
    build: {context: .., dockerfile: deploy/Dockerfile, target: listener-service}
    environment:
      FLEXI_PROFILE: container
      AMQP_URI_FILE: /run/secrets/amqp_uri
      FLEXI_ADMIN_TOKEN_FILE: /run/secrets/admin_token
      FLEXI_PRODUCTION:
    secrets: [amqp_uri, admin_token]
    networks: [services, data]
    depends_on:
      rabbitmq: {condition: service_healthy}

  front-end:
    <<: *service
    image: ${IMAGES:-flexiconnect}/front-end:${TAG:-latest}
    build: {context: .., dockerfile: deploy/Dockerfile, target: front-end}
    environment:
      FLEXI_PROFILE: container
      BROKER_URL: ${BROKER_URL:-http://localhost:8080}
    networks: [edge]
    ports: ["${PUBLISH:-127.0.0.1}:8081:80"]

  caddy:
    <<: *service
    image: ${IMAGES:-flexiconnect}/micro-caddy:${TAG:-latest}
    build: {context: .., dockerfile: deploy/Dockerfile, target: micro-caddy}
    # Its program's file asks for this one, so that it may take ports below 1024.
    cap_add: [NET_BIND_SERVICE]
    environment:
      SITE: ${SITE:-localhost}
      BACKEND: ${BACKEND:-backend.localhost}
      MAX_BODY_BYTES: ${MAX_BODY_BYTES:-2000000}
    volumes:
      - caddy-data:/data
      - caddy-config:/config
    networks: [edge]
    ports:
      - "${PROXY_PUBLISH-127.0.0.1:}${HTTP_PORT:-80}:80"
      - "${PROXY_PUBLISH-127.0.0.1:}${HTTPS_PORT:-443}:443"
    depends_on:
      broker-service: {condition: service_healthy}
      front-end: {condition: service_healthy}

  postgres:
    <<: *database
    image: postgres:15
    environment:
      POSTGRES_USER: postgres
      POSTGRES_DB: users
      POSTGRES_PASSWORD_FILE: /run/secrets/postgres_password
    secrets: [postgres_password]
    volumes: ["postgres-data:/var/lib/postgresql/data"]
    networks: [data]
    ports: ["127.0.0.1:5432:5432"]
    shm_size: 128m
    healthcheck:
      # By TCP: while a new database is made it listens on its socket only.
      test: ["CMD", "pg_isready", "-q", "-h", "127.0.0.1", "-U", "postgres", "-d", "users"]
      interval: 3s
      timeout: 30s
      retries: 20

  mongo:
    <<: *database
    image: ${MONGO_IMAGE:-mongo:8.0}
    environment:
      MONGO_INITDB_ROOT_USERNAME: admin
      MONGO_INITDB_ROOT_PASSWORD_FILE: /run/secrets/mongo_password
    secrets: [mongo_password]
    volumes: ["mongo-data:/data/db"]
    networks: [data]
    ports: ["127.0.0.1:27017:27017"]
    healthcheck:
      # By its outer address: while a new database is made it listens on loopback only.
      test: ["CMD", "bash", "-c", "</dev/tcp/$$HOSTNAME/27017"]
      interval: 3s
      timeout: 30s
      retries: 20

  rabbitmq:
    <<: *database
    image: ${RABBITMQ_IMAGE:-rabbitmq:4.2-management}
    # Its data is kept under this name.
    hostname: rabbitmq
    secrets:
      - source: rabbitmq_settings
        target: /etc/rabbitmq/conf.d/20-flexiconnect.conf
    volumes: ["rabbitmq-data:/var/lib/rabbitmq"]
    networks: [data]
    ports:
      - "127.0.0.1:5672:5672"
      - "127.0.0.1:15672:15672"
    healthcheck:
      # The management page is the last part that starts, and minds no connection without a request.
      test: ["CMD", "bash", "-c", "</dev/tcp/127.0.0.1/15672"]
      interval: 3s
      timeout: 30s
      retries: 40

  # MailHog is at home here, too: image: mailhog/mailhog:v1.0.1
  mailhog:
    <<: *image
    image: axllent/mailpit:v1.27
    mem_limit: 256m
    cpus: 1
    pids_limit: 200
    networks: [data]
    ports:
      - "127.0.0.1:1025:1025"
      - "127.0.0.1:8025:8025"
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:8025/"]
      interval: 3s
      timeout: 30s
      retries: 20

networks:
  edge:
    # Known beforehand, because the broker believes the addresses that a proxy in it passes on.
    ipam:
      config:
        - subnet: ${EDGE_SUBNET:-172.30.80.0/24}
  services: {}
  data: {}

volumes:
  broker-data: {}
  # What was accepted while RabbitMQ was away is here and nowhere else.
  broker-spool: {}
  broker-tmp: {}
  postgres-data: {}
  mongo-data: {}
  rabbitmq-data: {}
  caddy-data: {}
  caddy-config: {}

secrets:
  admin_token: {file: "${SECRETS_FOLDER:-./secrets}/admin_token"}
  token_key: {file: "${SECRETS_FOLDER:-./secrets}/token_key"}
  postgres_password: {file: "${SECRETS_FOLDER:-./secrets}/postgres_password"}
  dsn: {file: "${SECRETS_FOLDER:-./secrets}/dsn"}
  mongo_password: {file: "${SECRETS_FOLDER:-./secrets}/mongo_password"}
  mongo_uri: {file: "${SECRETS_FOLDER:-./secrets}/mongo_uri"}
  rabbitmq_settings: {file: "${SECRETS_FOLDER:-./secrets}/rabbitmq_settings"}
  amqp_uri: {file: "${SECRETS_FOLDER:-./secrets}/amqp_uri"}
