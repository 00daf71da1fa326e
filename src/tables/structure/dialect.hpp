// SPDX-License-Identifier: Apache-2.0
#pragma once

// How the SQL of an engine differs from the standard's. A destination reads a source's stored definitions without that
// source's connector, so each engine is described here, as data.

#include <span>
#include <string_view>

#include "rows/data_type.hpp"

namespace flexi::tables {

/// A native type that is meant for fewer values than it holds.
struct IntendedType {
  std::string_view pattern;  ///< in lower case; * stands for any characters
  rows::Type family;         ///< of the column
  rows::Kind kind;
};

/// Defaults that read the clock, by the type of their column. Each gives the form that copied rows have.
struct ClockSql {
  std::string_view timestamp{}, date{}, time{};
  std::string_view text{};  ///< like 2026-04-03 17:30:00
};

struct Dialect {
  std::string_view name{};  ///< Schema::engine

  // Tokens.
  bool has_backslash_escapes = false;
  bool has_bracketed_names = false;
  bool has_executable_comments = false;  ///< /*!80016 … */; its catalog prints none that start with --
  bool takes_names_for_strings = false;  ///< unknown ones in double quotes
  bool is_strict = false;                ///< a name with capitals needs quotes, and an integer column takes no boolean

  // Its catalog.
  bool has_native_objects = false;     ///< instead of statements
  bool has_row_id_keys = false;        ///< an INTEGER PRIMARY KEY is an identity
  bool has_inline_indexes = false;     ///< in CREATE TABLE, and named after their columns
  bool has_checked_types = false;      ///< ENUM, SET, UNSIGNED, and a collation in the type
  bool loses_wide_characters = false;  ///< it prints ? for each character outside the BMP
  std::span<const IntendedType> intended_types{};
  std::string_view varying_text{};  ///< its text type with an enforced length, if it has one

  // Indexes and constraints.
  bool has_index_prefixes = false;           ///< which a long text needs
  bool has_global_constraint_names = false;  ///< otherwise those of indexes are global
  bool has_deferred_keys = true;
  bool has_set_default = true;  ///< as the action of a foreign key

  // Expressions. An empty text: it has no such function.
  bool length_counts_bytes = false;
  std::string_view char_length = "char_length", octet_length = "octet_length";
  std::string_view like_ignoring_case{};
  std::string_view boolean_as_number{};  ///< follows a boolean; empty: booleans are numbers
  std::string_view as_widest_integer{};  ///< follows an integer; empty: it computes with 64 bits anyway
  std::string_view in_byte_order{};      ///< follows a text; empty: the columns of a mirror have that order
  std::string_view bytes_prefix = "x'";  ///< of a literal in hexadecimal digits
  std::string_view random_uuid{};
  std::string_view fixed_text{};  ///< begins the types whose values lose their trailing spaces
  bool has_sequences = false;
  bool has_exact_decimals = true;
  bool has_ascii_case = false;            ///< only A to Z have a case, and LIKE always ignores it
  bool has_byte_order = false;            ///< of texts, unless they ignore case
  bool has_inherited_collations = false;  ///< the result of a function compares as its argument does
  bool has_utc_clock = false;
  bool prints_zoned_clock = false;  ///< into a column of text
  ClockSql local_clock{}, utc_clock{};
  std::string_view instant_clock = "CURRENT_TIMESTAMP";

  // Conditions that it runs as a source.
  char name_quote = '"';
  std::string_view utc_suffix = "+00";
  std::string_view comparable_time{};  ///< a function, where times are stored in several forms
  bool has_zero_dates = false;
};

/// One that is not listed follows the standard.
const Dialect& dialect_of(std::string_view engine);

}  // namespace flexi::tables
