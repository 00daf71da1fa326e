# SPDX-License-Identifier: Apache-2.0
# The cluster: deploy/swarm.yml on Docker Swarm; docs/deployment/swarm.md says what each of these promises. IMAGES, TAG, SECRETS, WAIT, SHARED_JOURNAL and FLOWS are compose.mk's.
STACK ?= flexiconnect
PUBLISH_MODE ?= ingress
FILES ?=
N ?=

# The routing mesh wants a virtual address, and lets two tasks have one port; on a node itself a port has one holder, so the old one leaves first.
PROXY_ENDPOINT ?= $(if $(filter host,$(PUBLISH_MODE)),dnsrr,vip)
PROXY_ORDER ?= $(if $(filter host,$(PUBLISH_MODE)),stop-first,start-first)
PROXY_REPLICAS ?= $(if $(filter host,$(PUBLISH_MODE)),1,2)
# Images that are in no registry are what each node has of them.
RESOLVE = $(if $(REGISTRY),--with-registry-auth,--resolve-image never)
RESOLVE_ONE = $(if $(REGISTRY),--with-registry-auth,--no-resolve-image)
swarm_needs = $(foreach name,$(1),$(if $($(name)),,$(error say $(name)=…, e.g. make $@ $(2))))
swarm_flows = $(if $(filter no,$(SHARED_JOURNAL)),,$(call existing_flows,$(or $(FLOWS),$(default_flows))))

# What deploy/swarm.yml reads.
swarm-deploy: export IMAGES := $(IMAGES)
swarm-deploy: export TAG := $(TAG)
swarm-deploy: export STACK := $(STACK)
swarm-deploy: export BROKER_URL := $(or $(BROKER_URL),$(call url_of,$(BACKEND)))
swarm-deploy: export ORIGINS := $(or $(ORIGINS),$(call url_of,$(SITE)))
swarm-deploy: export FLOWS_FILE = $(swarm_flows)
swarm-deploy: export FLOWS_DIGEST = $(call digest_of_flows,$(swarm_flows))
swarm-deploy: export FLOWS_KIND = $(if $(filter %/shared-journal/no-flows.toml,$(swarm_flows)),none,own)
swarm-deploy: export PUBLISH_MODE := $(PUBLISH_MODE)
swarm-deploy: export PROXY_ENDPOINT := $(PROXY_ENDPOINT)
swarm-deploy: export PROXY_ORDER := $(PROXY_ORDER)
swarm-deploy: export PROXY_REPLICAS := $(PROXY_REPLICAS)

.PHONY: swarm-init swarm-secrets swarm-deploy swarm-scale swarm-update swarm-rollback swarm-ls swarm-join-token swarm-stop swarm-rm swarm-leave

swarm-init: ## create a swarm with this machine as its manager and database node (ADDRESS=… is advertised to other nodes)
	docker swarm init $(if $(ADDRESS),--advertise-addr $(ADDRESS))
	docker node update --label-add flexiconnect.data=true "$$(docker info --format '{{.Swarm.NodeID}}')" >/dev/null
	@echo "This node keeps the databases' volumes. Other nodes join with what make swarm-join-token prints."

swarm-join-token: ## print the command with which another machine joins (ROLE=worker, or manager)
	@docker swarm join-token $(or $(ROLE),worker)

swarm-secrets: ## create the stack's missing secrets from the files in deploy/secrets (or SECRETS=…)
	@deploy/swarm-options record $(STACK)
	@deploy/swarm-secrets $(STACK) $(SECRETS)
	@options=$$(deploy/swarm-options files $(STACK)) && case $$options in *shared-journal*) deploy/swarm-secrets $(STACK) $(SECRETS) journal ;; esac

swarm-deploy: swarm-secrets ## deploy or update the stack, and wait until it is ready (REGISTRY=… TAG=… PUBLISH_MODE=ingress|host PRODUCTION=yes|no SHARED_JOURNAL=yes|no FLOWS=…)
	@deploy/swarm-options check-flows $(STACK)
	options=$$(deploy/swarm-options files $(STACK)) && \
	  docker stack deploy --prune $(RESOLVE) --compose-file deploy/swarm.yml $$options $(foreach file,$(FILES),--compose-file $(file)) $(STACK)
	@deploy/swarm-wait $(STACK) $(WAIT); status=$$?; deploy/swarm-options verify $(STACK) && exit $$status
	@deploy/swarm-ready $(STACK) $(WAIT)

swarm-scale: ## scale SERVICE=… to N=… tasks, and wait until they run
	$(call swarm_needs,SERVICE N,SERVICE=logger-service N=3)docker service scale $(STACK)_$(SERVICE)=$(N)

# Forced, because the same tag may name another image by now.
swarm-update: ## update SERVICE=… to TAG=…, one task at a time; rolls back and fails if the image does not become healthy
	$(call swarm_needs,SERVICE,SERVICE=broker-service TAG=2)docker service update $(RESOLVE_ONE) --force --detach --image $(IMAGES)/$(patsubst caddy,micro-caddy,$(SERVICE)):$(TAG) $(STACK)_$(SERVICE)
	@deploy/swarm-wait $(STACK) $(WAIT) $(SERVICE)
	@deploy/swarm-ready $(STACK) $(WAIT) $(SERVICE)

swarm-rollback: ## roll back the last update of SERVICE=…
	$(call swarm_needs,SERVICE,SERVICE=broker-service)docker service update --rollback --detach $(STACK)_$(SERVICE)
	@deploy/swarm-wait $(STACK) $(WAIT) $(SERVICE) rollback
	@deploy/swarm-ready $(STACK) $(WAIT) $(SERVICE)

swarm-ls: ## list nodes, services and where their tasks run
	@docker node ls
	@docker stack services $(STACK)
	@docker stack ps --filter desired-state=running --format 'table {{.Name}}\t{{.Image}}\t{{.Node}}\t{{.CurrentState}}\t{{.Error}}' $(STACK)

swarm-stop: ## scale SERVICE=… to zero, until swarm-scale or swarm-deploy
	$(call swarm_needs,SERVICE,SERVICE=mailhog)docker service scale $(STACK)_$(SERVICE)=0

swarm-rm: ## remove the stack, and wait until its tasks have ended; volumes and secrets stay
	@deploy/swarm-remove $(STACK) $(WAIT)
	@echo "Volumes and secrets of $(STACK) stay: docker volume ls, docker secret ls."

swarm-leave: ## leave the swarm (FORCE=1 on its last manager, which ends it)
	docker swarm leave $(if $(FORCE),--force)
