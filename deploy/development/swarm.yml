# SPDX-License-Identifier: Apache-2.0
# Opens deploy/swarm.yml to callers without a key. deploy/swarm-options adds this file for PRODUCTION=no.
version: "3.8"

x-development: &development
  environment:
    FLEXI_PRODUCTION: "false"

services:
  broker-service: *development
  authentication-service: *development
  logger-service: *development
  mail-service: *development
  listener-service: *development
