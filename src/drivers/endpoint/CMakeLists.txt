# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_endpoint
  SOURCES endpoint.cpp targets.cpp path_pattern.cpp
  LINKS flexi_core flexi_runtime flexi_net)
flexi_test(endpoint_test SOURCES endpoint_test.cpp LINKS flexi_endpoint)
