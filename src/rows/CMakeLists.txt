# SPDX-License-Identifier: Apache-2.0
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
flexi_library(flexi_rows
  SOURCES schema.cpp data_type.cpp covering_type.cpp engine.cpp decimal_text.cpp inference.cpp text_evidence.cpp
          known_forms.cpp stored_times.cpp field_names.cpp row_parser.cpp column_spellings.cpp spelled_date.cpp
          spelled_numbers.cpp column_notes.cpp row.cpp row_batch.cpp row_renderer.cpp row_spool.cpp row_writer.cpp
          column_plan.cpp column_type.cpp exact_types.cpp inferred_column.cpp json_tokens.cpp settled_values.cpp
          value_extent.cpp value_fit.cpp json_packer.cpp
  LINKS flexi_runtime PRIVATE_LINKS Boost::json PkgConfig::LZ4)
flexi_test(rows_test
  SOURCES data_type_test.cpp known_forms_test.cpp row_parser_test.cpp stored_times_test.cpp row_spool_test.cpp
          row_writer_test.cpp json_packer_test.cpp
  LINKS flexi_rows)
