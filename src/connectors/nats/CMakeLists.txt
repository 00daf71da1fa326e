# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_nats SOURCES destination.cpp message.cpp nats.cpp source.cpp taken_ids.cpp LINKS flexi_endpoints flexi_nats PRIVATE_LINKS OpenSSL::Crypto)
flexi_test(nats_test SOURCES nats_test.cpp LINKS flexi_connector_nats)
