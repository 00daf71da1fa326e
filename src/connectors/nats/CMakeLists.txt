# SPDX-License-Identifier: Apache-2.0
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
flexi_library(flexi_connector_nats
  SOURCES client.cpp credentials.cpp destination.cpp id_scan.cpp jetstream.cpp message.cpp nats.cpp protocol.cpp publisher.cpp redelivery.cpp source.cpp
          stream_reader.cpp
  LINKS flexi_endpoint flexi_nats flexi_tcp PRIVATE_LINKS Boost::json OpenSSL::Crypto)
flexi_test(nats_test SOURCES nats_test.cpp LINKS flexi_connector_nats)
flexi_fuzz(nats_fuzz SOURCES nats_fuzz.cpp LINKS flexi_connector_nats)
