# SPDX-License-Identifier: Apache-2.0
find_path(HIREDIS_INCLUDE_DIR hiredis/hiredis.h REQUIRED)
flexi_library(flexi_connector_redis SOURCES destination.cpp fields.cpp redis.cpp server.cpp session.cpp source.cpp LINKS flexi_endpoints)
target_include_directories(flexi_connector_redis SYSTEM PRIVATE ${HIREDIS_INCLUDE_DIR})
flexi_test(redis_test SOURCES redis_test.cpp LINKS flexi_connector_redis)
