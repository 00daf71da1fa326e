# SPDX-License-Identifier: Apache-2.0
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
find_package(simdjson CONFIG REQUIRED)
flexi_library(flexi_changes
  SOURCES change_event.cpp event_json.cpp foreign_values.cpp debezium/connect_type.cpp debezium/decimals.cpp debezium/documents.cpp debezium/envelope.cpp
          debezium/reader.cpp debezium/times.cpp divergence_detector.cpp row_samples.cpp debezium/field_type.cpp debezium/table_events.cpp
          debezium/avro_row.cpp
  LINKS flexi_core flexi_runtime flexi_postgres_rows PRIVATE_LINKS OpenSSL::Crypto simdjson::simdjson)
flexi_test(changes_test SOURCES change_event_test.cpp row_samples_test.cpp LINKS flexi_changes)
flexi_fuzz(change_event_fuzz SOURCES change_event_fuzz.cpp LINKS flexi_changes)
flexi_library(flexi_postgres_rows SOURCES postgres/json_values.cpp postgres/event_text.cpp postgres/binary_cells.cpp postgres/cell_rows.cpp
  postgres/padding.cpp postgres/cell_edits.cpp postgres/float_text.cpp postgres/row_text.cpp
  LINKS flexi_core flexi_runtime)
flexi_fuzz(cell_rows_fuzz SOURCES postgres/cell_rows_fuzz.cpp LINKS flexi_postgres_rows)
