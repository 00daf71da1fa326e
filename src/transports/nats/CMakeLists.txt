# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_transport_nats SOURCES calls.cpp calls_client.cpp calls_server.cpp messenger.cpp
  LINKS flexi_nats flexi_json_rpc PRIVATE_LINKS flexi_json_codec OpenSSL::Crypto)
