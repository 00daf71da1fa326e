# SPDX-License-Identifier: Apache-2.0
find_package(simdjson REQUIRED)
flexi_library(flexi_connector_postgres
  SOURCES destination.cpp inserter.cpp outbox.cpp postgres.cpp progress.cpp source.cpp table.cpp
  LINKS flexi_endpoint flexi_content flexi_postgres PRIVATE_LINKS simdjson::simdjson)
flexi_test(postgres_endpoint_test SOURCES postgres_test.cpp LINKS flexi_connector_postgres)
