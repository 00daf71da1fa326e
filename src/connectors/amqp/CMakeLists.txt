# SPDX-License-Identifier: Apache-2.0
find_package(rabbitmq-c CONFIG REQUIRED)
flexi_library(flexi_connector_amqp SOURCES destination.cpp foreign_link.cpp source.cpp LINKS flexi_amqp flexi_endpoints PRIVATE_LINKS rabbitmq::rabbitmq)
flexi_test(amqp_connector_test SOURCES foreign_test.cpp LINKS flexi_connector_amqp)
