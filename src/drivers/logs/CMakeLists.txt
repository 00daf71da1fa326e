# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_logs SOURCES log_line.cpp log_text.cpp syslog_line.cpp LINKS flexi_core flexi_runtime)
flexi_fuzz(log_line_fuzz SOURCES log_line_fuzz.cpp LINKS flexi_logs)
