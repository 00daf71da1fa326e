# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_tables
  SOURCES control_event.cpp ownership.cpp selection.cpp document_key.cpp column_renames.cpp extended_json.cpp
          row_scan.cpp scan_position.cpp cascade_event.cpp read/commit_horizon.cpp read/cursor_begin.cpp
          read/cursor_time.cpp read/open_transactions.cpp read/time_cursor.cpp
  LINKS flexi_rows PRIVATE_LINKS Boost::json)
flexi_test(cursor_test SOURCES read/cursor_begin_test.cpp read/number_cursor_test.cpp read/time_cursor_test.cpp LINKS flexi_tables)
flexi_library(flexi_table_reads
  SOURCES read/single_snapshot.cpp read/key_range.cpp read/chunk_writer.cpp read/task_queue.cpp read/snapshot_jobs.cpp
  LINKS flexi_runtime)
target_link_libraries(flexi_tables PUBLIC flexi_table_reads)
flexi_library(flexi_table_structure
  SOURCES structure/ddl_tokens.cpp structure/expression.cpp structure/mirror_options.cpp structure/nearest_type.cpp
          structure/omissions.cpp structure/structure.cpp structure/structure_feed.cpp structure/table_plan.cpp
          structure/enum_cast.cpp structure/dialect.cpp structure/value_range.cpp structure/foreign_key.cpp
          structure/terms.cpp structure/term_functions.cpp structure/term_parser.cpp structure/clock_default.cpp catalog.cpp
          structure/rule_shape.cpp
  LINKS flexi_endpoint flexi_tables)
flexi_fuzz(structure_fuzz SOURCES structure/structure_fuzz.cpp LINKS flexi_table_structure)
flexi_library(flexi_verify
  SOURCES verify/canonical_value.cpp verify/column_mapping.cpp verify/row_digest.cpp verify/sorter.cpp verify/table_comparison.cpp verify/verify.cpp
          verify/bucket_scan.cpp
  LINKS flexi_table_structure PRIVATE_LINKS flexi_table_engine)
flexi_test(verify_test SOURCES verify/verify_test.cpp LINKS flexi_verify)
flexi_library(flexi_table_engine
  SOURCES values/converter.cpp write/change_applier.cpp write/change_row.cpp write/destination.cpp write/fit_to_rows.cpp
          write/fit_to_source.cpp write/options.cpp write/restore_guard.cpp write/row_applier.cpp write/target_table.cpp
          write/table_store.cpp write/column_report.cpp values/server_values.cpp write/message_row.cpp write/roles.cpp
          write/sample_reads.cpp write/writer_position.cpp values/nul_option.cpp write/cascade_applier.cpp
          write/source_type_change.cpp write/column_fitter.cpp write/column_names.cpp write/planned_column.cpp
          write/rows_plan.cpp write/type_recovery.cpp write/value_limit.cpp write/waiting_changes.cpp
          write/replacement.cpp write/message_table.cpp write/mirror_names.cpp write/mirror_structure.cpp
          write/look_ahead.cpp write/masked_columns.cpp write/fit_to_events.cpp write/repeated_columns.cpp
          write/snapshot_guard.cpp values/binary_values.cpp write/time_columns.cpp values/unchanged_values.cpp
          write/own_forms.cpp write/narrow_columns.cpp write/nearest_column.cpp write/row_casts.cpp
          write/foreign_keys.cpp write/seals.cpp write/row_cells.cpp
  LINKS flexi_changes flexi_content flexi_endpoint flexi_tables)
target_link_libraries(flexi_table_engine PUBLIC flexi_table_structure)
flexi_test(table_engine_test SOURCES write/destination_test.cpp values/converter_test.cpp ownership_test.cpp structure/structure_test.cpp values/unchanged_values_test.cpp LINKS flexi_table_engine)
flexi_library(flexi_table_sync
  SOURCES partition.cpp sync_state.cpp sync/table_staging.cpp read/changed_rows.cpp sync/merge_session.cpp sync/row_loader.cpp sync/sql_sink.cpp
          sync/sql_transaction.cpp sync/staged_key.cpp sync/table_diff.cpp sync/table_merge.cpp sync/table_refill.cpp
          read/session_pool.cpp read/snapshot_source.cpp sync/row_matcher.cpp sync/sink_sessions.cpp sync/surveyor.cpp
          sync/table_checks.cpp sync/triggers.cpp sync/unchanged_rows.cpp
  LINKS flexi_table_engine)
flexi_library(flexi_cut_over
  SOURCES cut_over/change_watch.cpp cut_over/findings.cpp cut_over/missing_rules.cpp cut_over/moved_tables.cpp
          cut_over/sequence_check.cpp cut_over/trigger_columns.cpp cut_over/shifted_times.cpp cut_over/kept_keys.cpp
          cut_over/object_check.cpp
  LINKS flexi_table_structure)
flexi_test(table_sync_test SOURCES partition_test.cpp read/changed_rows_test.cpp read/snapshot_source_test.cpp sync/row_matcher_test.cpp sync/triggers_test.cpp sync/unchanged_rows_test.cpp sync/unmatched_rows_test.cpp LINKS flexi_table_sync)
flexi_library(flexi_table_masks SOURCES masks/leaks.cpp LINKS flexi_tables)
flexi_test(table_masks_test SOURCES masks/leaks_test.cpp LINKS flexi_table_masks)
