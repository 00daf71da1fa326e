# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_tcp SOURCES buffered_socket.cpp LINKS flexi_core flexi_runtime flexi_net)
