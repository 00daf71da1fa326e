# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_syslog SOURCES framing.cpp syslog.cpp LINKS flexi_endpoint PRIVATE_LINKS flexi_formats flexi_tcp)
flexi_fuzz(syslog_fuzz SOURCES syslog_fuzz.cpp LINKS flexi_connector_syslog)
