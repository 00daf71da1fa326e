# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_apps_copy
  SOURCES copy.cpp copy_addresses.cpp copy_folder.cpp copy_record.cpp copy_run.cpp copy_state.cpp earlier_rows.cpp
          failed_messages.cpp first_run_check.cpp other_copies.cpp saved_copies.cpp single_files.cpp
          lasting_failures.cpp copy_parts.cpp replace.cpp replaced_files.cpp collected_tables.cpp scheduled_copy.cpp
          copy_flow.cpp copy_status.cpp changed_options.cpp following_notice.cpp upsert_check.cpp repeated_run.cpp
          run_notices.cpp table_flags.cpp destination_contents.cpp
  LINKS flexi_apps_server flexi_engine flexi_file_sinks flexi_apps_subset)
