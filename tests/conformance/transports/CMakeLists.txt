# SPDX-License-Identifier: Apache-2.0
find_package(OpenSSL REQUIRED)
flexi_test(transports_conformance_test
  SOURCES all_transports.cpp amqp_fixture.cpp transports_test.cpp every_transport_test.cpp
  LINKS flexi_apps_server OpenSSL::SSL)
