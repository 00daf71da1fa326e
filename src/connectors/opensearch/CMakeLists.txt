# SPDX-License-Identifier: Apache-2.0
find_package(simdjson CONFIG REQUIRED)
flexi_library(flexi_connector_opensearch SOURCES opensearch.cpp operation.cpp responses.cpp server.cpp index_history.cpp rollover.cpp
  LINKS flexi_changes flexi_content flexi_endpoint flexi_http_client flexi_tables PRIVATE_LINKS simdjson::simdjson)
flexi_fuzz(opensearch_responses_fuzz SOURCES responses_fuzz.cpp LINKS flexi_connector_opensearch)
