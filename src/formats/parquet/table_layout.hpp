// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "formats/column_casts.hpp"
#include "formats/file_table.hpp"
#include "formats/parquet/column_type.hpp"
#include "formats/parquet/field.hpp"
#include "formats/parquet/json_tokens.hpp"
#include "formats/parquet/value_profile.hpp"
#include "rows/parsed_schemas.hpp"
#include "rows/text_evidence.hpp"
#include "runtime/text/cell_values.hpp"
#include "tables/values/converter.hpp"

namespace flexi::formats::parquet {

/// What the user and earlier files say about the columns.
struct LayoutRules {
  std::vector<DataType> fixed{}, inherited{};
  ColumnCasts casts{};
};

/// Assigns the fields of records to columns, and decides each column's type. That is the one that the user has chosen,
/// or else the first that all values fit: the inherited one, the schema's, and that of its ValueProfile.
class TableLayout {
 public:
  static constexpr std::size_t kMaxTableColumns = 2000, kMaxNestedNodes = 2000;

  /// The inherited columns come first, and then the fixed ones.
  explicit TableLayout(const LayoutRules& rules = {});

  /// @param row is set to its fields, which are valid until the next call
  /// @return invalid_argument, and the record has no effect
  core::Result<void> add(const FileRecord& record, std::vector<Field>& row);
  /// They have no lengths.
  std::vector<DataType> types() const;
  /// Whether the user has chosen the type of that column.
  bool is_fixed(std::size_t column) const { return columns_[column].is_fixed; }
  /// The columns that a record has had.
  std::vector<std::string> field_names() const;
  /// The columns whose values are all within a length that was declared or chosen.
  std::vector<DataType> limited_types() const;
  /// These are as in FileTable.
  std::optional<core::Diagnostic> loss() const;
  std::vector<TypeChange> changes() const;
  bool depends_on_values() const;

 private:
  struct Column {
    std::string name{};
    SettledValues settled{};
    std::size_t observed = 0;  ///< values that were not settled
    std::optional<DataType> declared{}, inherited{};
    bool fits_inherited = false;
    bool is_fixed = false, is_cast = false;  ///< the second implies the first
    tables::ColumnRules rules{};             ///< if it is fixed
    std::size_t length = SIZE_MAX;           ///< of the declared type, while all values are within it
    bool refuses_non_finite = false;
    bool has_own_type = false;  ///< the source declares one that only its engine has
    std::string misfit{};       ///< why it has lost its declared type
    bool is_all_text = true;    ///< strings and cells
    bool is_dynamic = false;    ///< its source lets a column mix numbers and text
    bool has_containers = false;
    bool is_json_null = false;           ///< see rows::kJsonNullKind
    std::optional<Kind> stored_times{};  ///< rows::stored_times_of() the last schema
    std::uint64_t last_record = 0, last_schema = 0;
    std::size_t most_objects = 0;  ///< in one value, with its nulls
    ValueProfile profile{};
    rows::TextEvidence cells{};
  };

  core::Result<void> adopt_conventions(const FileRecord& record);
  core::Result<void> match_columns(const Token& object);
  core::Result<void> assign_columns(const Token& object, bool has_cells, std::vector<Field>& row);
  core::Result<std::size_t> find_or_add_column(std::string_view name);
  Column& column_named(const std::string& name);
  /// To the type that the user has chosen.
  core::Result<void> convert(Field& field, const Token& member);
  static bool take_settled(Column& column, Field& field, bool has_cells);
  core::Result<void> take_unsettled(Field& field, const Token& member, bool has_cells);
  static void settle(Column& column);
  void infer_cell(Field& field);
  void apply_schema(Column& column);
  void declare_stored_times(Column& column);
  /// Unless the column has a type that holds no times.
  void convert_stored_time(const Column& column, Token& value);
  void observe(Field& field, const Token& member);
  static core::Result<void> refuse_non_finite(const Column& column, const Token& member);
  void replace_declared_type(Column& column, const Field& field, const Token& member) const;
  static DataType type_of(const Column& column);

  std::vector<Column> columns_;
  std::map<std::string, std::size_t, std::less<>> by_lower_name_;
  ColumnCasts casts_;
  std::size_t max_columns_;       ///< earlier files take no room from this one
  bool converts_ = false;         ///< the user has chosen types, or there are stored times
  bool has_open_schema_ = false;  ///< of a record: others from its source may have further columns, or other types
  std::size_t spare_nodes_ = kMaxNestedNodes;
  std::uint64_t record_number_ = 0, schema_number_ = 1;
  JsonTokens tokens_;
  std::vector<std::size_t> matched_;                             ///< the columns of the last record's fields
  std::uint64_t matched_names_ = 0;                              ///< the names_version() for which they hold; 0: none
  std::vector<std::pair<std::size_t, const Token*>> unsettled_;  ///< of the row, with their positions
  std::string schema_text_;
  rows::ParsedSchemas schemas_;
  const rows::Schema* schema_ = nullptr;
  tables::Converter converter_;
};

/// What a column of this type stores for the field. Text keeps a cell as it was written.
inline Token stored_value(const Field& field, Kind kind) {
  return field.cell && kind == Kind::text ? Token{.is = Token::Is::string, .text = *field.cell} : field.value;
}

}  // namespace flexi::formats::parquet
