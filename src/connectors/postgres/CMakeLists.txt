# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_postgres
  SOURCES write/batched_table.cpp write/cursor_table.cpp write/migration_runner.cpp write/mirror_catalog.cpp
          write/mirror_table.cpp write/row.cpp write/row_catalog.cpp write/row_table.cpp write/session.cpp
          write/store.cpp write/created_column.cpp write/insert_loss_detector.cpp write/mirror.cpp write/options.cpp
          write/pending_changes.cpp write/refusal.cpp write/statements.cpp write/trigger_policy.cpp
          write/value_limits.cpp migrations/ddl_session.cpp migrations/detach_partition.cpp migrations/migrator.cpp
          migrations/table_migration.cpp migrations/table_objects.cpp migrations/table_registry.cpp column_types.cpp
          database_reader.cpp definition.cpp integer_cursor.cpp outbox.cpp postgres.cpp progress.cpp
          shared_connection.cpp shared_listener.cpp source.cpp source_connection.cpp table.cpp rows/row_scanner.cpp
          rows/row_schema.cpp rows/single_read.cpp rows/time_cursor.cpp rows/server_clock.cpp rows/snapshot_catalog.cpp
          rows/snapshot_session.cpp changes/capture.cpp changes/catalog.cpp changes/change_source.cpp
          changes/debezium_table.cpp changes/debezium_type.cpp changes/event_writer.cpp write/cell_columns.cpp
          changes/migration_watch.cpp changes/pgoutput.cpp changes/position.cpp changes/publication_guard.cpp
          changes/replication_connection.cpp changes/sequences.cpp changes/slots.cpp changes/snapshot.cpp
          changes/stream.cpp changes/table_choice.cpp changes/table_state.cpp changes/transaction_reader.cpp
          changes/snapshot_source.cpp changes/snapshot_reader.cpp migrations/table_groups.cpp write/references.cpp
          migrations/generated_keys.cpp migrations/index_builder.cpp migrations/settlement.cpp
          migrations/adopted_columns.cpp migrations/wider_type.cpp
          migrations/translation.cpp migrations/widening.cpp uncopied_objects.cpp foreign_keys.cpp native_script.cpp
          migrations/enum_types.cpp migrations/case_conversions.cpp changes/early_connections.cpp write/binary_copy.cpp
          write/binary_values.cpp migrations/generated_columns.cpp migrations/dependent_views.cpp write/stall_guard.cpp
          rows/row_json.cpp write/merge_dialect.cpp write/stored_rows.cpp write/publications.cpp
          application_catalog.cpp migrations/suspensions.cpp write/cut_over_store.cpp rows/scan_ranges.cpp
  LINKS flexi_table_sync flexi_changes flexi_endpoint flexi_content flexi_postgres flexi_tables)
flexi_test(postgres_endpoint_test SOURCES postgres_test.cpp write/binary_values_test.cpp migrations/wider_type_test.cpp
  LINKS flexi_connector_postgres)
flexi_fuzz(pgoutput_fuzz SOURCES pgoutput_fuzz.cpp LINKS flexi_connector_postgres)
flexi_library(flexi_postgres_objects SOURCES schema/objects.cpp LINKS flexi_postgres)
target_link_libraries(flexi_connector_postgres PUBLIC flexi_postgres_objects)
flexi_library(flexi_postgres_schema_move
  SOURCES schema/created_objects.cpp schema/database_schema.cpp schema/equivalence.cpp schema/grants.cpp
          schema/object_writer.cpp schema/review.cpp schema/roles.cpp schema/schema_move.cpp schema/schema_pair.cpp
          schema/kept_parts.cpp schema/session.cpp schema/type_changes.cpp schema/view_refresh.cpp
          schema/access_repairs.cpp schema/database_access.cpp schema/extension_rows.cpp
  LINKS flexi_connector_postgres flexi_cut_over)
