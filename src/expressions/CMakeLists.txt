# SPDX-License-Identifier: Apache-2.0
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
find_package(simdjson CONFIG REQUIRED)
find_package(SQLite3 REQUIRED)
find_library(CCTZ cctz REQUIRED)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
set_property(TARGET PkgConfig::RE2 PROPERTY INTERFACE_COMPILE_OPTIONS "")  # its -pthread conflicts with the precompiled header
flexi_library(flexi_expressions
  SOURCES document.cpp escaped_names.cpp expression.cpp json_parser.cpp lexer.cpp path.cpp rewriter.cpp statement.cpp template.cpp value.cpp
          conversion_functions.cpp encoding_functions.cpp functions.cpp message_functions.cpp operand_checks.cpp regex_functions.cpp text_functions.cpp
          time_functions.cpp ambiguous_names.cpp json_rows.cpp packed_tables.cpp packed_value.cpp query_rewriter.cpp
          change_view.cpp row_changes.cpp row_expression.cpp unknown_values.cpp time_formats.cpp direct_condition.cpp
          time_value.cpp comparison.cpp comparison_rewriter.cpp mask_key.cpp mask_functions.cpp mask_calls.cpp text_comparisons.cpp
  LINKS flexi_runtime
  PRIVATE_LINKS OpenSSL::Crypto SQLite3::SQLite3 ${CCTZ} PkgConfig::RE2 ${UNISTRING})
flexi_test(expressions_test SOURCES expression_test.cpp json_parser_test.cpp direct_condition_test.cpp comparison_test.cpp LINKS flexi_expressions simdjson::simdjson SQLite3::SQLite3)
