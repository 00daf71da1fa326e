# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_apps_cli
  SOURCES add_access.cpp add_connectors.cpp add_copies.cpp add_dead_letters.cpp add_flow_control.cpp add_flows.cpp
          add_journal.cpp add_keys.cpp add_messages.cpp add_mirror.cpp add_requests.cpp add_settings.cpp add_slots.cpp
          add_transfers.cpp add_try.cpp add_users.cpp add_verify.cpp bench.cpp command_line.cpp commands.cpp
          completion.cpp copy_report.cpp data_commands.cpp dead_letters.cpp local_commands.cpp payload.cpp progress.cpp
          receipts.cpp remote_users.cpp screen.cpp send.cpp server_commands.cpp status.cpp table.cpp tail.cpp
          transfer_commands.cpp try_input.cpp try_report.cpp warnings.cpp rule_flags.cpp add_hooks.cpp add_init.cpp
          fitted_table.cpp flow_view.cpp help.cpp starter_configs.cpp log_entry.cpp raw_json.cpp json_result.cpp
          run_limit.cpp add_inspect.cpp add_sync.cpp sync_report.cpp named_sync.cpp sync_progress.cpp
          cut_over_command.cpp findings_report.cpp command_log.cpp
  LINKS flexi_apps_backup flexi_apps_copy flexi_apps_mirror flexi_apps_transfer
  PRIVATE_LINKS flexi_build_info CLI11::CLI11)
target_compile_definitions(flexi_apps_cli PRIVATE FLEXI_VERSION="${PROJECT_VERSION}")
target_link_libraries(flexi_apps_cli PRIVATE flexi_apps_inspect flexi_apps_sync)
target_link_libraries(flexi_apps_cli PUBLIC flexi_apps_cut_over)
