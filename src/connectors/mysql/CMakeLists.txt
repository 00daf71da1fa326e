# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_mysql
  SOURCES address.cpp catalog.cpp json_values.cpp database_reader.cpp lossy_text.cpp mysql.cpp options.cpp
          read/integer_cursor.cpp read/scanner.cpp read/source.cpp read/time_cursor.cpp read/denied_columns.cpp
          read/lock_watch.cpp read/server_clock.cpp read/snapshot_session.cpp write/alteration.cpp
          write/column_types.cpp write/cursor_table.cpp write/exact_values.cpp write/literals.cpp write/registry.cpp
          write/session.cpp write/store.cpp write/target_table.cpp write/table_writer.cpp provider_options.cpp
          write/surrogate_key.cpp write/references.cpp statements.cpp write/structure.cpp write/bulk_command.cpp
          write/hidden_triggers.cpp write/hidden_references.cpp write/merge_dialect.cpp application_catalog.cpp
          comparable_objects.cpp changes/capture.cpp changes/cascades.cpp changes/change_source.cpp changes/charsets.cpp
          changes/event_writer.cpp changes/follower.cpp changes/log_stream.cpp changes/logged_table.cpp
          changes/migration.cpp changes/position.cpp changes/read_view.cpp changes/row_changes.cpp
          changes/schema_changes.cpp changes/server.cpp changes/snapshot.cpp changes/table_choice.cpp
          changes/transaction_reader.cpp changes/single_snapshot.cpp changes/snapshot_reader.cpp changes/amazon_rds.cpp
          changes/cascade_facts.cpp changes/cascade_writer.cpp changes/debezium_events.cpp read/page_prefetch.cpp
          read/prefetch_queue.cpp write/own_types.cpp
  LINKS flexi_table_sync flexi_changes flexi_content flexi_endpoint flexi_mysql flexi_tables PRIVATE_LINKS flexi_formats)
flexi_test(mysql_tables_test SOURCES read/integer_cursor_test.cpp read/prefetch_queue_test.cpp
  LINKS flexi_connector_mysql)
flexi_fuzz(exact_values_fuzz SOURCES write/exact_values_fuzz.cpp LINKS flexi_connector_mysql)
add_subdirectory(changes)
flexi_test(mysql_triggers_test SOURCES write/hidden_triggers_test.cpp LINKS flexi_connector_mysql)
