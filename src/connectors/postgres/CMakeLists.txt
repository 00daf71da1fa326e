# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_postgres
  SOURCES change_applier.cpp change_converter.cpp change_destination.cpp cursor_row.cpp destination.cpp fence.cpp inserter.cpp outbox.cpp postgres.cpp
          keyless_change.cpp mirror.cpp progress.cpp refusal.cpp row_converter.cpp source.cpp statements.cpp table.cpp trigger_policy.cpp value_limits.cpp
          changes/catalog.cpp changes/change_source.cpp changes/event_writer.cpp changes/json_values.cpp changes/pgoutput.cpp changes/position.cpp
          changes/publication_guard.cpp changes/slots.cpp changes/snapshot.cpp changes/stream.cpp changes/transaction_reader.cpp
  LINKS flexi_changes flexi_endpoint flexi_content flexi_postgres)
flexi_test(postgres_endpoint_test SOURCES postgres_test.cpp LINKS flexi_connector_postgres)
flexi_fuzz(pgoutput_fuzz SOURCES pgoutput_fuzz.cpp LINKS flexi_connector_postgres)
