# SPDX-License-Identifier: Apache-2.0
find_package(simdjson CONFIG REQUIRED)
flexi_library(flexi_connector_opensearch SOURCES opensearch.cpp operation.cpp responses.cpp server.cpp index_history.cpp rollover.cpp
  field_profile.cpp field_types.cpp index_mapping.cpp
  LINKS flexi_changes flexi_content flexi_endpoint flexi_http_client flexi_table_engine PRIVATE_LINKS simdjson::simdjson)
flexi_fuzz(opensearch_responses_fuzz SOURCES responses_fuzz.cpp LINKS flexi_connector_opensearch)
