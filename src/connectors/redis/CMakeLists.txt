# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_redis SOURCES append_command.cpp destination.cpp fields.cpp redis.cpp resp.cpp server.cpp session.cpp source.cpp
  LINKS flexi_endpoint flexi_tcp)
flexi_test(redis_test SOURCES redis_test.cpp LINKS flexi_connector_redis)
flexi_fuzz(resp_fuzz SOURCES resp_fuzz.cpp LINKS flexi_connector_redis)
