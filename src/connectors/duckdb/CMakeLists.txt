# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_duckdb
  SOURCES alteration.cpp catalog.cpp duckdb.cpp readers.cpp session.cpp staging.cpp store.cpp target_table.cpp
          cell_encoder.cpp copied_types.cpp table_name.cpp merge_dialect.cpp memory_limit.cpp stored_rows.cpp
  LINKS flexi_table_sync PRIVATE_LINKS flexi_formats)
