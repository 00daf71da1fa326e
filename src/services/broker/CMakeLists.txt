# SPDX-License-Identifier: Apache-2.0
find_package(simdjson CONFIG REQUIRED)
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
flexi_library(flexi_broker
  SOURCES broker.cpp broker_options.cpp checked_letters.cpp custom_action_options.cpp destination_options.cpp ledger_service.cpp log_tails.cpp make_broker.cpp payload_digest.cpp payload_size.cpp published_letters.cpp published_messages.cpp published_notes.cpp
          published_tracker.cpp receipts.cpp remote_sources.cpp route.cpp way_board.cpp
          answer_cache.cpp key_scope.cpp outage_detector.cpp batch_body.cpp list_entries.cpp
  LINKS flexi_policies flexi_net
  PRIVATE_LINKS OpenSSL::Crypto simdjson::simdjson)
flexi_test(broker_test
  SOURCES broker_options_test.cpp broker_test.cpp checked_letters_test.cpp custom_action_options_test.cpp ledger_service_test.cpp log_tails_test.cpp make_broker_test.cpp payload_size_test.cpp
          promises_test.cpp published_messages_test.cpp queue_watch_test.cpp receipts_test.cpp way_board_test.cpp
          custom_service_test.cpp list_entries_test.cpp
  LINKS flexi_broker)
