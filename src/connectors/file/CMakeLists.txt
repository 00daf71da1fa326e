# SPDX-License-Identifier: Apache-2.0
find_package(ZLIB REQUIRED)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
flexi_library(flexi_connector_file
  SOURCES byte_input.cpp checkpoint.cpp compression.cpp content_hash.cpp csv_layout.cpp csv_parser.cpp csv_rows.cpp csv_writer.cpp destination.cpp file.cpp
          file_format.cpp file_names.cpp intent.cpp journal.cpp json_parser.cpp line_format.cpp line_parser.cpp multiline_parser.cpp open_file.cpp
          parser_choice.cpp read_files.cpp
          read_options.cpp read_stream.cpp record_reader.cpp source.cpp stream_writer.cpp text_buffer.cpp text_lines.cpp tracked_files.cpp write_options.cpp
  LINKS flexi_endpoint flexi_content PRIVATE_LINKS ZLIB::ZLIB PkgConfig::ZSTD)
flexi_test(file_test SOURCES file_test.cpp journal_test.cpp parsers_test.cpp LINKS flexi_connector_file)
flexi_fuzz(file_fuzz SOURCES file_fuzz.cpp LINKS flexi_connector_file)
