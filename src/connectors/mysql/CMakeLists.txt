# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_mysql
  SOURCES address.cpp catalog.cpp json_values.cpp database_reader.cpp lossy_text.cpp mysql.cpp options.cpp
          read/integer_cursor.cpp read/scanner.cpp read/source.cpp read/time_cursor.cpp
          write/change_applier.cpp write/column_types.cpp write/converter.cpp write/cursor_table.cpp write/destination.cpp write/exact_values.cpp
          write/fit_to_rows.cpp write/fit_to_source.cpp write/registry.cpp write/row_applier.cpp write/session.cpp write/table_writer.cpp write/sample_reader.cpp
  LINKS flexi_changes flexi_content flexi_endpoint flexi_mysql flexi_tables PRIVATE_LINKS flexi_formats)
flexi_test(mysql_tables_test SOURCES read/integer_cursor_test.cpp LINKS flexi_connector_mysql)
flexi_fuzz(exact_values_fuzz SOURCES write/exact_values_fuzz.cpp LINKS flexi_connector_mysql)
add_subdirectory(changes)
