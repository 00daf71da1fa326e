# SPDX-License-Identifier: Apache-2.0
# Makes deploy/swarm.yml require keys: docs/deployment/production.md. deploy/swarm-options decides which stacks get this file.
version: "3.8"

x-production: &production
  environment:
    FLEXI_PRODUCTION: "true"

services:
  broker-service:
    environment:
      FLEXI_PRODUCTION: "true"
      # It is the broker that refuses the example password.
      FLEXI_EXAMPLE_USER: ${EXAMPLE_USER:-no}
  authentication-service: *production
  logger-service: *production
  mail-service: *production
  listener-service: *production
