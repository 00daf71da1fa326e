# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_connector_file
  SOURCES csv.cpp destination.cpp file.cpp journal.cpp line_cutter.cpp open_file.cpp source.cpp
  LINKS flexi_endpoints PRIVATE_LINKS simdjson::simdjson)
flexi_test(file_test SOURCES csv_test.cpp file_test.cpp journal_test.cpp line_cutter_test.cpp LINKS flexi_connector_file)
