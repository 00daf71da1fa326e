# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_mysql
  SOURCES address.cpp catalog.cpp json_values.cpp database_reader.cpp lossy_text.cpp mysql.cpp options.cpp
          read/integer_cursor.cpp read/scanner.cpp read/source.cpp read/time_cursor.cpp
          read/denied_columns.cpp read/lock_watch.cpp read/server_clock.cpp read/snapshot_session.cpp
          write/alteration.cpp write/column_types.cpp write/cursor_table.cpp write/exact_values.cpp write/literals.cpp
          write/registry.cpp write/session.cpp write/store.cpp write/target_table.cpp write/table_writer.cpp
          provider_options.cpp write/surrogate_key.cpp
  LINKS flexi_table_sync flexi_changes flexi_content flexi_endpoint flexi_mysql flexi_tables PRIVATE_LINKS flexi_formats)
target_sources(flexi_connector_mysql PRIVATE write/references.cpp)
target_sources(flexi_connector_mysql PRIVATE statements.cpp write/structure.cpp write/bulk_command.cpp write/hidden_triggers.cpp)
flexi_test(mysql_tables_test SOURCES read/integer_cursor_test.cpp LINKS flexi_connector_mysql)
flexi_fuzz(exact_values_fuzz SOURCES write/exact_values_fuzz.cpp LINKS flexi_connector_mysql)
add_subdirectory(changes)
target_sources(flexi_connector_mysql PRIVATE write/hidden_references.cpp)
flexi_test(mysql_triggers_test SOURCES write/hidden_triggers_test.cpp LINKS flexi_connector_mysql)
target_sources(flexi_connector_mysql PRIVATE write/merge_dialect.cpp)
target_sources(flexi_connector_mysql PRIVATE application_catalog.cpp comparable_objects.cpp)
