find_package(CLI11 CONFIG REQUIRED)
find_package(simdjson CONFIG REQUIRED)

flexi_libraries_of(parts connectors transports queues stores mailers services)
flexi_library(flexi_apps
  SOURCES server/actions.cpp server/alerting.cpp server/all_transports.cpp config/as_meant.cpp backup/backup.cpp server/custom_actions.cpp server/data_directory.cpp server/delayed_messages.cpp server/deliveries.cpp server/events_source.cpp server/example_user.cpp server/letter_rules.cpp server/messages.cpp server/queueing.cpp config/reload.cpp server/replicas.cpp server/serve.cpp server/service_view.cpp server/services.cpp config/settings.cpp config/settings_page.cpp server/storage.cpp server/system_view.cpp server/try_endpoints.cpp server/ways.cpp
          backup/journal_restore.cpp flows/endpoint_names.cpp flows/endpoint_settings.cpp flows/endpoints.cpp flows/flow_service.cpp flows/flow_status.cpp
          flows/flow_specs.cpp flows/flows.cpp flows/handler_target.cpp flows/queue_destination.cpp
          cli/add_copies.cpp cli/add_dead_letters.cpp cli/add_flows.cpp cli/add_requests.cpp cli/add_settings.cpp cli/add_transfers.cpp cli/add_users.cpp cli/bench.cpp cli/command_line.cpp cli/commands.cpp cli/completion.cpp cli/data_commands.cpp cli/dead_letters.cpp cli/exchange.cpp cli/http_call.cpp cli/local_commands.cpp cli/payload.cpp cli/receipts.cpp cli/remote_users.cpp cli/secret.cpp cli/send.cpp cli/server_commands.cpp cli/status.cpp cli/tail.cpp
  LINKS flexi_formats flexi_pipeline flexi_steps flexi_verify flexi_sqlite flexi_policies ${parts}
  PRIVATE_LINKS CLI11::CLI11 Boost::json simdjson::simdjson)
target_compile_definitions(flexi_apps PRIVATE FLEXI_VERSION="${PROJECT_VERSION}")

# A library of its own, so that a new commit recompiles nothing else. The reflog changes whenever HEAD does.
if(FLEXI_SANITIZE)
  set(build_type sanitizer)
elseif(FLEXI_QUICK)
  set(build_type quick)
else()
  set(build_type release)
endif()
file(GLOB reflog ${CMAKE_SOURCE_DIR}/.git/logs/HEAD)
add_custom_command(OUTPUT build_info.cpp DEPENDS ${reflog} ${CMAKE_SOURCE_DIR}/cmake/WriteBuildInfo.cmake VERBATIM
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DBUILD_TYPE=${build_type} -DOUTPUT=build_info.cpp -P ${CMAKE_SOURCE_DIR}/cmake/WriteBuildInfo.cmake)
add_library(flexi_build_info STATIC ${CMAKE_CURRENT_BINARY_DIR}/build_info.cpp)
target_include_directories(flexi_build_info PRIVATE ${CMAKE_SOURCE_DIR}/src)
target_link_libraries(flexi_apps PRIVATE flexi_build_info)

target_sources(flexi_apps PRIVATE cli/add_connectors.cpp cli/copy_report.cpp
  copy/copy.cpp copy/copy_addresses.cpp copy/copy_folder.cpp copy/copy_record.cpp copy/copy_run.cpp copy/copy_state.cpp copy/failed_messages.cpp copy/saved_copies.cpp)
target_sources(flexi_apps PRIVATE cli/add_flow_control.cpp cli/add_journal.cpp cli/add_messages.cpp cli/add_slots.cpp cli/table.cpp
  flows/flow_monitor.cpp flows/log_destination.cpp flows/mail_client.cpp flows/message_api.cpp flows/oauth_token.cpp flows/own_services.cpp
  flows/service_address.cpp flows/webhook_client.cpp)
# Moving users and log entries from one store to another.
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
target_sources(flexi_apps PRIVATE cli/progress.cpp cli/transfer_commands.cpp
  transfer/export_lines.cpp transfer/export_reader.cpp transfer/export_writer.cpp transfer/line_reader.cpp transfer/places.cpp transfer/transfer.cpp transfer/twins.cpp)
target_link_libraries(flexi_apps PRIVATE OpenSSL::Crypto)
target_sources(flexi_apps PRIVATE cli/add_access.cpp cli/add_keys.cpp config/access_settings.cpp)
target_sources(flexi_apps PRIVATE flows/address_template.cpp)

target_sources(flexi_apps PRIVATE cli/add_try.cpp cli/try_input.cpp cli/try_report.cpp
  flows/chained_actions.cpp flows/preview.cpp flows/read_source.cpp flows/step_settings.cpp copy/earlier_rows.cpp)
target_sources(flexi_apps PRIVATE cli/add_mirror.cpp cli/add_verify.cpp mirror/mirror_addresses.cpp mirror/mirror_plan.cpp)
target_sources(flexi_apps PRIVATE copy/single_files.cpp)
target_sources(flexi_apps PRIVATE flows/http_source.cpp)
target_sources(flexi_apps PRIVATE copy/first_run_check.cpp copy/other_copies.cpp config/source_paths.cpp cli/screen.cpp flows/mailed_rows.cpp)
target_sources(flexi_apps PRIVATE flows/mirror_steps.cpp flows/mirror_trial.cpp)

add_executable(flexiconnect main.cpp)
target_link_libraries(flexiconnect PRIVATE flexi_apps flexi_allocator)
set_target_properties(flexiconnect PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

flexi_test(apps_test SOURCES backup/backup_test.cpp flows/endpoint_names_test.cpp flows/queue_destination_test.cpp server/custom_actions_test.cpp server/data_directory_test.cpp server/letter_rules_test.cpp server/loop_back_test.cpp config/settings_test.cpp LINKS flexi_apps)
flexi_test(transfer_test SOURCES transfer/export_file_test.cpp transfer/transfer_test.cpp LINKS flexi_apps)
