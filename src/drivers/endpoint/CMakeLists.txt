# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_endpoint SOURCES endpoint.cpp targets.cpp LINKS flexi_core flexi_runtime flexi_net)
target_sources(flexi_endpoint PRIVATE path_pattern.cpp)
flexi_test(endpoint_test SOURCES endpoint_test.cpp LINKS flexi_endpoint)
