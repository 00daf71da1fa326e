# SPDX-License-Identifier: Apache-2.0
# Only the headers are needed: the library is loaded on first use.
find_path(NATS_INCLUDE nats/nats.h REQUIRED)
flexi_library(flexi_nats SOURCES connection.cpp server.cpp LINKS flexi_endpoint)
target_include_directories(flexi_nats SYSTEM PUBLIC ${NATS_INCLUDE})
