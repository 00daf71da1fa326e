# SPDX-License-Identifier: Apache-2.0
find_path(RDKAFKA_INCLUDE_DIR librdkafka/rdkafka.h REQUIRED)
flexi_library(flexi_connector_kafka
  SOURCES address.cpp client.cpp consumer.cpp destination.cpp group_offsets.cpp id_scanner.cpp kafka.cpp producer.cpp
          recovery.cpp source.cpp templated_destination.cpp topic_writer.cpp avro_records.cpp record_format.cpp
          partition_reader.cpp part_reader.cpp range_reader.cpp bearer_token.cpp connect_json.cpp record_decoder.cpp
          topic_set.cpp
  LINKS flexi_endpoint flexi_avro)
target_include_directories(flexi_connector_kafka SYSTEM PRIVATE ${RDKAFKA_INCLUDE_DIR})
flexi_test(kafka_test SOURCES kafka_test.cpp LINKS flexi_connector_kafka)
target_link_libraries(flexi_connector_kafka PRIVATE flexi_http_client)
target_link_libraries(flexi_connector_kafka PRIVATE flexi_changes flexi_table_engine)
flexi_fuzz(connect_json_fuzz SOURCES connect_json_fuzz.cpp LINKS flexi_connector_kafka)
