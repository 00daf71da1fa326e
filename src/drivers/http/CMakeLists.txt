# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_http_client SOURCES client.cpp message.cpp LINKS flexi_core flexi_runtime flexi_net)
flexi_test(blocking_http_test SOURCES client_test.cpp LINKS flexi_http_client)
