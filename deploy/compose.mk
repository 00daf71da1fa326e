# SPDX-License-Identifier: Apache-2.0
# One Docker host: deploy/compose.yaml; docs/deployment/containers.md says more. BuildKit builds, by Compose v2 or docker-compose 1.29.
IMAGES ?= $(or $(REGISTRY),flexiconnect)
TAG ?= latest
PORT ?= 80
SERVICE ?=
COMPOSE ?= $(if $(shell docker compose version 2>/dev/null),docker compose,docker-compose)
# A further Compose file of your own, over ours.
OVERRIDE ?=
# yes: brokers run the flows in the file FLOWS, with their journal in PostgreSQL. Also for swarm.mk.
SHARED_JOURNAL ?= no
FLOWS ?= deploy/shared-journal/flows.toml
with_journal = $(if $(filter yes,$(SHARED_JOURNAL)),$(1),$(if $(filter-out no,$(SHARED_JOURNAL)),$(error SHARED_JOURNAL must be yes or no)))
flows_file = $(if $(call with_journal,yes),$(abspath $(or $(wildcard $(FLOWS)),$(error FLOWS: there is no file $(FLOWS)))))
flows_digest = $(if $(flows_file),$(firstword $(shell cat $(flows_file) deploy/shared-journal/create-database | cksum)))
STACK_OF_CONTAINERS = $(COMPOSE) -p flexiconnect $(addprefix -f ,deploy/compose.yaml $(call with_journal,deploy/shared-journal/compose.yaml) $(OVERRIDE))
SECRETS ?= deploy/secrets
OWN_IMAGES := broker-service authentication-service logger-service mail-service listener-service front-end micro-caddy
WAIT ?= 300

# The names of the sites say where a browser finds the broker, and which page may administer, unless that is said itself.
url_of = $(if $(1),$(if $(findstring ://,$(1)),$(1),https://$(1)))

CONTAINER_TARGETS := up up-build down service-build start stop logs ps push images secrets
# For these targets alone: what else make runs shall not see them.
$(CONTAINER_TARGETS): export IMAGES := $(IMAGES)
$(CONTAINER_TARGETS): export TAG := $(TAG)
$(CONTAINER_TARGETS): export SECRETS_FOLDER := $(abspath $(SECRETS))
$(CONTAINER_TARGETS): export BROKER_URL := $(or $(BROKER_URL),$(call url_of,$(BACKEND)))
$(CONTAINER_TARGETS): export ORIGINS := $(or $(ORIGINS),$(call url_of,$(SITE)))
$(CONTAINER_TARGETS): export FLOWS_FILE := $(flows_file)
$(CONTAINER_TARGETS): export FLOWS_DIGEST := $(flows_digest)
$(CONTAINER_TARGETS): export DOCKER_BUILDKIT := 1
$(CONTAINER_TARGETS): export COMPOSE_DOCKER_CLI_BUILD := 1

.PHONY: $(CONTAINER_TARGETS)

secrets: ## generate the missing secrets of deploy/compose.yaml in deploy/secrets
	@deploy/make-secrets $(SECRETS)
	@$(call with_journal,deploy/make-secrets $(SECRETS) journal)

images: ## build all images as flexiconnect/<service>:latest (REGISTRY=… TAG=… for other names)
	@for image in $(OWN_IMAGES); do echo "$(IMAGES)/$$image:$(TAG)"; \
	  docker build --file deploy/Dockerfile --target $$image --build-arg VERSION=$(TAG) --tag $(IMAGES)/$$image:$(TAG) . || exit 1; done

up: secrets ## start the containers from existing images, and wait until they are healthy (for flows: SHARED_JOURNAL=yes FLOWS=…)
	$(if $(filter yes,$(PRODUCTION)),$(error PRODUCTION is for Swarm; for Compose, add FLEXI_PRODUCTION=true to deploy/.env))
	$(STACK_OF_CONTAINERS) up -d --no-build
	@deploy/compose-wait $(WAIT) $(STACK_OF_CONTAINERS)

up-build: images ## build the images, then start the containers
	@$(MAKE) --no-print-directory up

down: ## stop and remove the containers; volumes stay (ARGS=-v removes them, too)
	$(STACK_OF_CONTAINERS) down $(ARGS)

service-build: ## rebuild the image of SERVICE=…, and replace its container
	$(if $(SERVICE),,$(error say SERVICE=…, e.g. make service-build SERVICE=logger-service))docker build --file deploy/Dockerfile --target $(patsubst caddy,micro-caddy,$(SERVICE)) \
	  --build-arg VERSION=$(TAG) --tag $(IMAGES)/$(patsubst caddy,micro-caddy,$(SERVICE)):$(TAG) .
	$(STACK_OF_CONTAINERS) up -d --no-build --no-deps $(patsubst micro-caddy,caddy,$(SERVICE))

start: ## start only the front end, on port 80 (or PORT=…)
	docker run --detach --name flexiconnect-start --read-only --cap-drop ALL --security-opt no-new-privileges --publish $(PORT):80 \
	  --env BROKER_URL=$(or $(BROKER_URL),http://localhost:8080) $(IMAGES)/front-end:$(TAG)
	@echo "the page: http://localhost$(if $(filter 80,$(PORT)),,:$(PORT))"

stop: ## stop the front end that `make start` started
	docker stop --time 15 flexiconnect-start
	@docker rm flexiconnect-start >/dev/null

logs: ## follow the logs of all containers, or of SERVICE=…
	$(STACK_OF_CONTAINERS) logs --tail 100 --follow $(SERVICE)

ps: ## list the containers
	@$(STACK_OF_CONTAINERS) ps

push: ## build the images and push them to REGISTRY=… as TAG=…
	$(if $(REGISTRY),,$(error say REGISTRY=…, e.g. make push REGISTRY=registry.example.com/flexiconnect TAG=1))@$(MAKE) --no-print-directory images
	@for image in $(OWN_IMAGES); do docker push $(IMAGES)/$$image:$(TAG) || exit 1; done
