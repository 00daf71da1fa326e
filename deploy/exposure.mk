# SPDX-License-Identifier: Apache-2.0
# Who can reach the containers of deploy/compose.yaml, and whether they need keys. For compose.mk and Makefile.windows, so it uses no shell.
# Production is on if FLEXI_PRODUCTION says so. Without that variable, it is on for a name or an address that other machines can reach, and then
# stays on, so that a later `make service-build` without SITE opens nothing. The proxy is published on loopback unless production is on.
ENV_FILE ?= deploy/.env
production_record := $(or $(SECRETS),deploy/secrets)/option_production

# A variable as Compose reads it: from make and the environment, or else from the file.
# Its spaces become ~, so that each line is one word.
space := $(subst ,, )
env_text := $(subst ",,$(subst ',,$(if $(wildcard $(ENV_FILE)),$(file <$(ENV_FILE)))))
env_lines := $(patsubst export~%,%,$(subst ~=,=,$(subst $(space),~,$(env_text))))
compose_variable = $(or $($(1)),$(firstword $(subst ~, ,$(patsubst $(1)=%,%,$(lastword $(filter $(1)=%,$(env_lines)))))))
host_of = $(or $(firstword $(subst :, ,$(patsubst http://%,%,$(patsubst https://%,%,$(1))))),$(1))
public_hosts := $(filter-out localhost %.localhost 127.%,$(foreach name,SITE BACKEND PUBLISH PROXY_PUBLISH,$(foreach site,$(call compose_variable,$(name)),$(call host_of,$(site)))))

compose_production := $(or $(call compose_variable,FLEXI_PRODUCTION),$(if $(public_hosts)$(wildcard $(production_record)),true,false))
in_production := $(filter true True TRUE yes Yes YES on On ON 1,$(compose_production))
proxy_publish := $(or $(call compose_variable,PROXY_PUBLISH),$(if $(in_production),,127.0.0.1:))
example_user := $(or $(call compose_variable,EXAMPLE_USER),$(if $(in_production),no))
