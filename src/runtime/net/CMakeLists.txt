# SPDX-License-Identifier: Apache-2.0
# Addresses to connect to and to listen on, and the streams between them: below every transport that opens connections.
find_package(OpenSSL REQUIRED)
flexi_library(flexi_net SOURCES address.cpp address_health.cpp balancer.cpp dial.cpp listen.cpp listener.cpp stream.cpp system_trust.cpp tls.cpp tls_options.cpp tls_session.cpp
  LINKS flexi_runtime PRIVATE_LINKS OpenSSL::SSL)
flexi_test(net_test SOURCES address_test.cpp balancer_test.cpp listen_test.cpp stream_test.cpp system_trust_test.cpp LINKS flexi_net OpenSSL::SSL)
