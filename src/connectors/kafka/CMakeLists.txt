# SPDX-License-Identifier: Apache-2.0
find_path(RDKAFKA_INCLUDE_DIR librdkafka/rdkafka.h REQUIRED)
flexi_library(flexi_connector_kafka SOURCES cluster.cpp destination.cpp kafka.cpp source.cpp written.cpp LINKS flexi_endpoints)
target_include_directories(flexi_connector_kafka SYSTEM PRIVATE ${RDKAFKA_INCLUDE_DIR})
flexi_test(kafka_test SOURCES kafka_test.cpp LINKS flexi_connector_kafka)
