# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_postgres
  SOURCES change_applier.cpp change_converter.cpp change_destination.cpp cursor_row.cpp destination.cpp fence.cpp inserter.cpp outbox.cpp postgres.cpp
          mirror.cpp progress.cpp refusal.cpp row_converter.cpp source.cpp statements.cpp table.cpp trigger_policy.cpp value_limits.cpp sample_reader.cpp
          changes/catalog.cpp changes/change_source.cpp changes/event_writer.cpp changes/json_values.cpp changes/pgoutput.cpp changes/position.cpp
          changes/publication_guard.cpp changes/slots.cpp changes/snapshot.cpp changes/stream.cpp changes/transaction_reader.cpp
  LINKS flexi_table_engine flexi_changes flexi_endpoint flexi_content flexi_postgres flexi_tables)
target_sources(flexi_connector_postgres PRIVATE column_types.cpp rows/column_plan.cpp rows/created_column.cpp rows/row_scanner.cpp rows/row_schema.cpp
  rows/single_read.cpp rows/table_builder.cpp rows/time_cursor.cpp)
target_sources(flexi_connector_postgres PRIVATE definition.cpp pending_changes.cpp
  changes/capture.cpp changes/migration_watch.cpp changes/sequences.cpp changes/table_choice.cpp changes/table_state.cpp
  migrations/ddl_session.cpp migrations/detach_partition.cpp migrations/migrator.cpp
  migrations/table_migration.cpp migrations/table_objects.cpp migrations/table_registry.cpp)
target_sources(flexi_connector_postgres PRIVATE changes/debezium_table.cpp changes/debezium_type.cpp)
flexi_test(postgres_endpoint_test SOURCES postgres_test.cpp LINKS flexi_connector_postgres)
flexi_fuzz(pgoutput_fuzz SOURCES pgoutput_fuzz.cpp LINKS flexi_connector_postgres)
target_sources(flexi_connector_postgres PRIVATE database_reader.cpp insert_loss_detector.cpp)
target_sources(flexi_connector_postgres PRIVATE shared_connection.cpp shared_listener.cpp source_connection.cpp)
target_sources(flexi_connector_postgres PRIVATE changes/replication_connection.cpp)
