# SPDX-License-Identifier: Apache-2.0
find_package(ZLIB REQUIRED)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
set_property(TARGET PkgConfig::RE2 PROPERTY INTERFACE_COMPILE_OPTIONS "")  # its -pthread conflicts with the precompiled header
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
flexi_library(flexi_formats
  SOURCES compression.cpp csv_layout.cpp csv_parser.cpp csv_rows.cpp csv_writer.cpp file_format.cpp json_parser.cpp line_format.cpp line_parser.cpp
          multiline_parser.cpp parser_choice.cpp read_options.cpp text_lines.cpp logs/log_line.cpp logs/log_text.cpp logs/logfmt.cpp logs/syslog_line.cpp
          field_parser.cpp fields/cell_object.cpp fields/access_log.cpp fields/csv.cpp fields/form.cpp fields/logfmt.cpp fields/regex.cpp fields/syslog.cpp
          registry.cpp container_log.cpp
  LINKS flexi_runtime flexi_content PRIVATE_LINKS ZLIB::ZLIB PkgConfig::RE2 PkgConfig::ZSTD)
flexi_test(formats_test SOURCES parsers_test.cpp field_parser_test.cpp LINKS flexi_formats)
flexi_fuzz(file_fuzz SOURCES file_fuzz.cpp LINKS flexi_formats)
flexi_fuzz(field_parser_fuzz SOURCES field_parser_fuzz.cpp LINKS flexi_formats)
flexi_fuzz(log_line_fuzz SOURCES logs/log_line_fuzz.cpp LINKS flexi_formats)
