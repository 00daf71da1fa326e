# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_tcp
  SOURCES buffered_socket.cpp source_server.cpp socket_receiver.cpp
  LINKS flexi_core flexi_endpoint flexi_runtime flexi_net)
