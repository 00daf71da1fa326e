# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_apps_server
  SOURCES actions.cpp alerting.cpp all_transports.cpp custom_actions.cpp data_directory.cpp delayed_messages.cpp
          deliveries.cpp example_user.cpp flows.cpp letter_rules.cpp messages.cpp queueing.cpp reload.cpp replicas.cpp
          serve.cpp service_view.cpp services.cpp storage.cpp system_view.cpp try_endpoints.cpp ways.cpp
          server_checks.cpp smtp_port.cpp account_links.cpp account_feed.cpp generated_token.cpp
  LINKS flexi_apps_config flexi_policies
  PRIVATE_LINKS flexi_http_client simdjson::simdjson)
target_compile_definitions(flexi_apps_server PRIVATE FLEXI_VERSION="${PROJECT_VERSION}")
