# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_engine
  SOURCES api_cursor.cpp api_tables.cpp child_rows.cpp delete_limit.cpp delete_policy.cpp field_edits.cpp file_guesses.cpp
          filter_steps.cpp foreign_rows.cpp group_attempt.cpp group_runs.cpp guards.cpp input_columns.cpp kept_rows.cpp load.cpp
          partition_rows.cpp range_reads.cpp read_ahead.cpp result_checks.cpp retries.cpp row_keys.cpp shared_sink.cpp
          spool_intake.cpp superseded_rows.cpp sync.cpp sync_key.cpp table_cursor.cpp table_deletes.cpp table_names.cpp
          table_privacy.cpp table_read.cpp unrelated_input.cpp mask_watch.cpp
  LINKS flexi_table_sync flexi_formats flexi_expressions flexi_table_masks PRIVATE_LINKS flexi_verify)
flexi_test(engine_test SOURCES delete_limit_test.cpp filter_steps_test.cpp range_turns_test.cpp superseded_rows_test.cpp sync_test.cpp unrelated_input_test.cpp
           LINKS flexi_engine)
