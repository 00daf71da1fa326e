# SPDX-License-Identifier: Apache-2.0
find_package(ZLIB REQUIRED)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
set_property(TARGET PkgConfig::RE2 PROPERTY INTERFACE_COMPILE_OPTIONS "")  # its -pthread conflicts with the precompiled header
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(UCHARDET REQUIRED IMPORTED_TARGET uchardet)
flexi_library(flexi_formats
  SOURCES compression.cpp csv_layout.cpp csv_parser.cpp csv_rows.cpp csv_writer.cpp file_format.cpp json_parser.cpp
          line_format.cpp line_parser.cpp multiline_parser.cpp parser_choice.cpp read_options.cpp text_lines.cpp
          logs/log_line.cpp logs/log_text.cpp logs/logfmt.cpp logs/syslog_line.cpp field_parser.cpp
          fields/cell_object.cpp fields/access_log.cpp fields/csv.cpp fields/form.cpp fields/logfmt.cpp fields/regex.cpp
          fields/syslog.cpp registry.cpp container_log.cpp container_formats.cpp encode_options.cpp file_writer.cpp
          parquet/duckdb_api.cpp parquet/footer.cpp parquet/parquet.cpp parquet/reader.cpp parquet/session.cpp
          table_layout.cpp parquet/vector_reader.cpp parquet/vector_writer.cpp parquet/writer.cpp
          parquet/encoded_groups.cpp parquet/arrow_schema.cpp parquet/page_checksums.cpp partition_folders.cpp
          foreign_formats.cpp parquet/chunk_encoder.cpp parquet/group_encoder.cpp parquet/metadata.cpp snappy.cpp
          folder_survey.cpp parquet/partition_metadata.cpp fields/grok.cpp fields/grok_patterns.cpp
          fields/whole_values.cpp logs/container_entries.cpp column_casts.cpp parquet/stored_schema.cpp
          detected_format.cpp guessed_charset.cpp input_buffer.cpp table_list.cpp repeated_names.cpp
          json/feature_row.cpp json/items_parser.cpp json/outline.cpp json/wrapper.cpp parquet/value_bits.cpp
          parquet/chunk_rows.cpp
  LINKS flexi_runtime flexi_content flexi_tables PRIVATE_LINKS ZLIB::ZLIB PkgConfig::RE2 PkgConfig::ZSTD PkgConfig::UCHARDET)
flexi_test(formats_test SOURCES parsers_test.cpp field_parser_test.cpp parquet/parquet_test.cpp file_table_test.cpp LINKS flexi_formats flexi_objects)
flexi_library(flexi_objects SOURCES objects/manifest.cpp objects/object_layout.cpp objects/object_reader.cpp objects/store_destination.cpp
  objects/partition_fields.cpp objects/object_tables.cpp objects/table_name.cpp LINKS flexi_formats)
flexi_library(flexi_file_sinks SOURCES sinks/encoded_files.cpp sinks/file_sink.cpp sinks/workbook_sink.cpp
  sinks/added_files.cpp sinks/file_state.cpp sinks/kept_files.cpp sinks/replaced_files.cpp sinks/row_versions.cpp
  sinks/rows_digest.cpp
          sinks/shared_columns.cpp sinks/stored_rows.cpp
  LINKS flexi_objects flexi_table_sync)
target_compile_definitions(flexi_file_sinks PRIVATE FLEXI_VERSION="${PROJECT_VERSION}")
find_package(simdjson CONFIG REQUIRED)
target_link_libraries(flexi_formats PRIVATE simdjson::simdjson)
target_link_libraries(flexi_formats PRIVATE flexi_table_engine)
flexi_fuzz(parquet_fuzz SOURCES parquet/parquet_fuzz.cpp LINKS flexi_formats)
flexi_fuzz(file_fuzz SOURCES file_fuzz.cpp LINKS flexi_formats)
flexi_fuzz(field_parser_fuzz SOURCES field_parser_fuzz.cpp LINKS flexi_formats)
flexi_fuzz(log_line_fuzz SOURCES logs/log_line_fuzz.cpp LINKS flexi_formats)
flexi_fuzz(items_fuzz SOURCES json/items_fuzz.cpp LINKS flexi_formats)
add_subdirectory(avro)
add_subdirectory(xlsx)
