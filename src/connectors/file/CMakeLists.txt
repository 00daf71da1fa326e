# SPDX-License-Identifier: Apache-2.0
find_package(simdjson REQUIRED)
flexi_library(flexi_connector_file
  SOURCES csv.cpp destination.cpp file.cpp intent.cpp journal.cpp line_cutter.cpp line_format.cpp open_file.cpp record_reader.cpp source.cpp
          stream_writer.cpp
  LINKS flexi_endpoint flexi_content PRIVATE_LINKS simdjson::simdjson)
flexi_test(file_test SOURCES csv_test.cpp file_test.cpp journal_test.cpp line_cutter_test.cpp LINKS flexi_connector_file)
