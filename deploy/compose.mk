# SPDX-License-Identifier: Apache-2.0
# One Docker host: deploy/compose.yaml; docs/deployment/containers.md says more. BuildKit builds, by Compose v2 or docker-compose 1.29.
IMAGES ?= $(or $(REGISTRY),flexiconnect)
TAG ?= latest
PORT ?= 80
SERVICE ?=
COMPOSE ?= $(if $(shell docker compose version 2>/dev/null),docker compose,docker-compose)
# A further Compose file of your own, over ours.
OVERRIDE ?=
SECRETS ?= deploy/secrets
# With SHARED_JOURNAL=yes, brokers run the flows in the file FLOWS, with their journal in PostgreSQL. Both are also for swarm.mk.
$(if $(filter-out yes no,$(SHARED_JOURNAL)),$(error SHARED_JOURNAL must be yes or no))
default_flows = deploy/shared-journal/$(if $(filter yes,$(SHARED_JOURNAL)),flows,no-flows).toml
existing_flows = $(abspath $(or $(wildcard $(1)),$(error FLOWS: there is no file $(1))))
given_flows := $(if $(FLOWS),$(call existing_flows,$(FLOWS)))
digest_of_flows = $(if $(1),$(firstword $(shell cat $(1) deploy/shared-journal/create-database | cksum)))
# This file exists while the journal is on, and holds the last FLOWS. An installation without a database password is new, and gets the journal.
journal_record := $(SECRETS)/option_shared-journal
journal_choice := $(or $(SHARED_JOURNAL),$(if $(wildcard $(journal_record)),yes,$(if $(wildcard $(SECRETS)/postgres_password),no,yes)))
chosen_flows := $(or $(given_flows),$(shell cat $(journal_record) 2>/dev/null),$(default_flows))
with_journal = $(if $(filter yes,$(journal_choice)),$(1),$(2))
flows_file = $(if $(call with_journal,yes),$(call existing_flows,$(chosen_flows)))
STACK_OF_CONTAINERS = $(COMPOSE) -p flexiconnect $(addprefix -f ,deploy/compose.yaml $(call with_journal,deploy/shared-journal/compose.yaml) $(OVERRIDE))
OWN_IMAGES := broker-service authentication-service logger-service mail-service listener-service front-end micro-caddy
WAIT ?= 300

# The names of the sites say where a browser finds the broker, and which page may administer, unless that is said itself.
url_of = $(if $(1),$(if $(findstring ://,$(1)),$(1),https://$(1)))

include deploy/exposure.mk

CONTAINER_TARGETS := up up-build down service-build start stop logs ps push images secrets
# For these targets alone: what else make runs shall not see them.
$(CONTAINER_TARGETS): export IMAGES := $(IMAGES)
$(CONTAINER_TARGETS): export TAG := $(TAG)
$(CONTAINER_TARGETS): export SECRETS_FOLDER := $(abspath $(SECRETS))
$(CONTAINER_TARGETS): export BROKER_URL := $(or $(BROKER_URL),$(call url_of,$(BACKEND)))
$(CONTAINER_TARGETS): export ORIGINS := $(or $(ORIGINS),$(call url_of,$(SITE)))
$(CONTAINER_TARGETS): export FLEXI_PRODUCTION := $(compose_production)
$(CONTAINER_TARGETS): export PROXY_PUBLISH := $(proxy_publish)
$(CONTAINER_TARGETS): export EXAMPLE_USER := $(example_user)
$(CONTAINER_TARGETS): export FLOWS_FILE = $(flows_file)
$(CONTAINER_TARGETS): export FLOWS_DIGEST = $(call digest_of_flows,$(flows_file))
$(CONTAINER_TARGETS): export DOCKER_BUILDKIT := 1
$(CONTAINER_TARGETS): export COMPOSE_DOCKER_CLI_BUILD := 1

.PHONY: $(CONTAINER_TARGETS)

secrets: ## generate the missing secrets of deploy/compose.yaml in deploy/secrets
	@$(call with_journal,deploy/make-secrets $(SECRETS) journal)
	@$(call with_journal,echo $(chosen_flows) >,rm -f) $(journal_record)
	@deploy/make-secrets $(SECRETS)
	@$(if $(in_production),touch,rm -f) $(production_record)

images: ## build all images as flexiconnect/<service>:latest (REGISTRY=… TAG=… for other names)
	@for image in $(OWN_IMAGES); do echo "$(IMAGES)/$$image:$(TAG)"; \
	  docker build --file deploy/Dockerfile --target $$image --build-arg VERSION=$(TAG) --tag $(IMAGES)/$$image:$(TAG) . || exit 1; done

up: secrets ## start the containers from existing images, and wait until they are ready (FLOWS=… SHARED_JOURNAL=yes|no)
	$(if $(filter yes,$(PRODUCTION)),$(error PRODUCTION is for Swarm; for Compose, add FLEXI_PRODUCTION=true to deploy/.env))
	$(STACK_OF_CONTAINERS) up -d --no-build
	@deploy/compose-wait $(WAIT) $(STACK_OF_CONTAINERS)
	@echo "production is $(if $(in_production),on: callers need keys,off: anyone on this machine may call) (docs/deployment/containers.md)"
	@echo "the shared journal is $(call with_journal,on with $(chosen_flows),off: docs/deployment/containers.md)"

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
