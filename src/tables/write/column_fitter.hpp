// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string_view>

#include "rows/known_forms.hpp"
#include "tables/structure/value_range.hpp"
#include "tables/write/options.hpp"
#include "tables/write/planned_column.hpp"
#include "tables/write/row_casts.hpp"
#include "tables/write/value_limit.hpp"

namespace flexi::tables {

/// What a field's earlier values have shown. It holds for one input, and one version of its column.
struct KnownField {
  PlannedColumn* column = nullptr;
  std::size_t input = 0, version = 0;
  bool takes_any_value = false;  ///< within `limit`
  ValueRange range{};            ///< if it is limited, it replaces `forms`
  rows::KnownForms forms{};
  ValueLimit limit{};

  bool needs_values() const { return !takes_any_value || limit.is_limited(); }
  bool takes(const runtime::JsonMember& field, bool is_cell) const {
    if (!limit.contains(field)) return false;
    if (takes_any_value) return true;
    if (!range.is_limited()) return forms.contains(field, is_cell);
    return range.contains_field(field) || (is_cell && field.text.empty());
  }
};

/// Gives a planned column the type that a value needs.
/// Lifetime/threads: one thread; the store and the options outlive it
class ColumnFitter {
 public:
  ColumnFitter(TableStore& store, const WriteOptions& options, core::Diagnostics diagnostics);

  /// Whether the row has the schema and the format of cells of the last one.
  bool is_same_input(const rows::Row& input) const;
  core::Result<void> begin_input(const rows::Row& input);
  bool is_current(const KnownField& known) const {
    return known.input == input_ && known.version == known.column->version;
  }
  /// Also notes which further values the column takes without a look at them.
  core::Result<void> fit(KnownField& known, const runtime::JsonMember& field, bool is_cell);

  void join_days_and_times(bool joins) { joins_days_and_times_ = joins; }
  const RowCasts& casts() const { return casts_; }
  /// Has the schema and the cell options of the last input.
  const Converter& converter() const { return converter_; }

 private:
  core::Result<void> fit_type(KnownField& known, const runtime::JsonMember& field, bool is_cell, ValueLimit& limit);
  core::Result<void> fit_other_type(KnownField& known, const Column* declared, const runtime::JsonMember& field,
                                    bool is_cell);
  ValueLimit limit_values(PlannedColumn& column, const Column& declared, const runtime::JsonMember& field) const;
  void fit_binary_json(PlannedColumn& column, const runtime::JsonMember& field) const;
  Column with_time_type(PlannedColumn& column, const Schema& source, Column declared);
  core::Result<void> follow_type_change(PlannedColumn& column, const Schema& source, const Column& declared,
                                        const runtime::JsonMember& field);
  core::Result<void> fit_odd_times(KnownField& known, Column declared, const runtime::JsonMember& field);
  void apply_cast(PlannedColumn& column, std::string_view field);
  core::Result<void> fit_nearest_type(KnownField& known, const Column* declared, const runtime::JsonMember& field,
                                      bool is_cell);
  core::Result<void> follow_native_type(PlannedColumn& column, const Column& declared) const;
  core::Result<void> fit_declared_type(PlannedColumn& column, const Column* declared) const;
  core::Result<void> fit_copied_type(Alteration::ColumnChange& change, const Column* declared,
                                     const runtime::JsonMember& field, bool is_cell) const;
  core::Result<void> fit_value(PlannedColumn& column, const runtime::JsonMember& field, bool is_cell) const;

  TableStore& store_;
  const TableStore::Traits traits_;
  const WriteOptions& options_;
  CopiedTypes* const copied_types_ = store_.copied_types();
  const core::Diagnostics diagnostics_;
  RowCasts casts_{options_};
  Converter converter_;
  std::string_view schema_, cell_format_;  ///< of the last row
  std::size_t input_ = 0;                  ///< counts their changes
  std::size_t next_source_ = 0;            ///< for Schema::find()
  bool joins_days_and_times_ = false;
};

}  // namespace flexi::tables
