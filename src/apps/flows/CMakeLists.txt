# SPDX-License-Identifier: Apache-2.0
flexi_libraries_of(connectors connectors)
flexi_library(flexi_apps_flows
  SOURCES addresses/address_template.cpp adapters/chained_actions.cpp addresses/endpoint_names.cpp
          addresses/endpoint_settings.cpp endpoints.cpp adapters/events_source.cpp admin/flow_monitor.cpp
          admin/flow_service.cpp flow_specs.cpp admin/flow_status.cpp adapters/handler_target.cpp
          adapters/http_source.cpp admin/journal_restore.cpp adapters/log_destination.cpp adapters/mail_client.cpp
          adapters/mailed_rows.cpp admin/message_api.cpp adapters/oauth_token.cpp adapters/own_services.cpp
          addresses/plain_paths.cpp admin/preview.cpp adapters/queue_destination.cpp read_source.cpp
          addresses/service_address.cpp step_settings.cpp adapters/webhook_client.cpp mirrors/mirror_steps.cpp
          mirrors/mirror_trial.cpp mirrors/rename_guard.cpp addresses/template_values.cpp mirrors/table_rules.cpp
          mirrors/table_rule_check.cpp mirrors/mirror_cascades.cpp mirrors/mirror_masks.cpp admin/flow_health.cpp
          parallelism.cpp sql_tables.cpp addresses/file_tables.cpp adapters/job_destination.cpp job_settings.cpp
          addresses/query_text.cpp addresses/table_addresses.cpp addresses/placeholders.cpp mirrors/mask_coverage.cpp
          mirrors/copied_tables.cpp mirrors/mask_survey.cpp mirrors/key_guard.cpp admin/job_status.cpp
          admin/job_history.cpp admin/job_preview.cpp mirrors/mask_rules.cpp mirrors/masked_steps.cpp mirrors/start_check.cpp
          mirrors/step_names.cpp mirrors/taken_columns.cpp
  LINKS flexi_apps_client flexi_formats flexi_pipeline flexi_steps flexi_journal flexi_table_sync ${connectors}
        flexi_access flexi_broker flexi_logger flexi_queue flexi_transport_http flexi_table_masks
  PRIVATE_LINKS OpenSSL::Crypto flexi_table_structure)
flexi_test(mask_coverage_test SOURCES mirrors/mask_coverage_test.cpp LINKS flexi_apps_flows)
