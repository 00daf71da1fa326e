# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_postgres
  SOURCES cursor_row.cpp destination.cpp fence.cpp inserter.cpp outbox.cpp postgres.cpp progress.cpp refusal.cpp row_converter.cpp source.cpp statements.cpp table.cpp
  LINKS flexi_endpoint flexi_content flexi_postgres)
flexi_test(postgres_endpoint_test SOURCES postgres_test.cpp LINKS flexi_connector_postgres)
