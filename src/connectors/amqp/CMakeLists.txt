# SPDX-License-Identifier: Apache-2.0
find_package(rabbitmq-c CONFIG REQUIRED)
find_package(simdjson CONFIG REQUIRED)
flexi_library(flexi_connector_amqp
  SOURCES address.cpp amqp.cpp blocking_channel.cpp confirms.cpp destination.cpp fields.cpp properties.cpp source.cpp stream_position.cpp
  LINKS flexi_amqp flexi_endpoint flexi_content PRIVATE_LINKS rabbitmq::rabbitmq simdjson::simdjson)
flexi_test(amqp_connector_test SOURCES amqp_test.cpp LINKS flexi_connector_amqp rabbitmq::rabbitmq)
