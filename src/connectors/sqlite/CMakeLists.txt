# SPDX-License-Identifier: Apache-2.0
find_package(SQLite3 REQUIRED)
flexi_library(flexi_connector_sqlite
  SOURCES address.cpp database.cpp positions.cpp read_by_cursor.cpp read_changes.cpp read_once.cpp snapshot_session.cpp
          row_format.cpp session.cpp sources.cpp sqlite.cpp created_columns.cpp migration.cpp storage_class.cpp
          store.cpp table.cpp target_table.cpp own_table.cpp table_writer.cpp references.cpp statements.cpp
          structure.cpp cursor_values.cpp merge_dialect.cpp application_catalog.cpp queued_inserts.cpp surveyed_rows.cpp
          cell_encoder.cpp stored_rows.cpp
  LINKS flexi_formats flexi_table_sync flexi_changes flexi_content flexi_endpoint flexi_sqlite flexi_tables
  PRIVATE_LINKS SQLite3::SQLite3)
