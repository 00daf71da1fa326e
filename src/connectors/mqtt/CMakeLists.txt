# SPDX-License-Identifier: Apache-2.0
find_package(OpenSSL REQUIRED COMPONENTS SSL)
find_path(MOSQUITTO_INCLUDE_DIR mosquitto.h REQUIRED)
flexi_library(flexi_connector_mqtt SOURCES connection.cpp destination.cpp mqtt.cpp properties.cpp server.cpp source.cpp LINKS flexi_endpoint PRIVATE_LINKS OpenSSL::SSL)
target_include_directories(flexi_connector_mqtt SYSTEM PRIVATE ${MOSQUITTO_INCLUDE_DIR})
flexi_test(mqtt_test SOURCES mqtt_test.cpp LINKS flexi_connector_mqtt)
