# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_apps_sync
  SOURCES source_parts.cpp table_choices.cpp sync_tables.cpp sync_files.cpp sync_job.cpp sync_action.cpp
          child_tables.cpp document_source.cpp part_scans.cpp snapshot_sources.cpp created_tables.cpp
          excluded_columns.cpp removed_fields.cpp row_estimates.cpp table_queries.cpp early_connection.cpp new_tables.cpp
  LINKS flexi_apps_server flexi_engine flexi_file_sinks)
