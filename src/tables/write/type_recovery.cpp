// SPDX-License-Identifier: Apache-2.0
#include "tables/write/type_recovery.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "rows/decimal_text.hpp"
#include "rows/engine.hpp"
#include "rows/value_fit.hpp"
#include "tables/write/rows_plan.hpp"
#include "tables/write/waiting_changes.hpp"

namespace flexi::tables {

using core::Result;

namespace {

bool is_own_text(const TargetColumn& column) {
  const bool is_ours = column.inferred || column.nearest || !column.copied_type.empty() || column.is_copied_text;
  const bool stands_for_other = column.nearest && column.nearest->type.family() != Type::text;  // as for MySQL's UUIDs
  return is_ours && !stands_for_other && column.rules.type == Type::text;
}

/// Tells a placeholder such as `tbc` from a column of names or codes.
struct StrayWords {
  std::size_t typed = 0, words = 0;
  bool has_codes = false;

  void add(Type type, std::string_view text) {
    if (type == Type::other) return;
    ++(type == Type::text ? words : typed);
    has_codes |= type == Type::text && text.find_first_of("0123456789") != text.npos;
  }
  bool are_few() const { return words > 0 && typed > words && !has_codes; }
};

/// Checks a column's stored texts against the type that its new rows have given it.
class StoredTexts {
 public:
  StoredTexts(Alteration::ColumnChange& change, rows::DataType type, ValueStorage storage, runtime::CellOptions cells)
      : change_(change), type_(std::move(type)), storage_(storage), cells_(std::move(cells)) {
    if (change.inferred) plan_.continue_from(*change.inferred);
  }

  /// An inferred type widens for it.
  bool take(std::string_view text) {
    if (type_.family() == Type::time) return fits_declared_type(Type::time, text);  // which is never inferred
    const runtime::JsonMember cell{.name = {}, .kind = runtime::JsonMember::Kind::string, .text = text};
    const auto value = rows::infer_value(cell, /*is_cell=*/true, cells_).type;
    if (value.type == Type::other || value.type == Type::text) return false;
    const bool has_exponent = runtime::is_json_number(text) && text.find_first_of("eE") != text.npos;
    if (value.is_rewritten && (!has_exponent || cells_.decimal == ",")) return false;
    if (!change_.inferred) return fits_declared_type(value.type, text);
    if (!plan_.widen(cell, /*is_cell=*/true, cells_, {.storage = storage_, .joins_days_and_times = true})) return false;
    change_.inferred = plan_.inferred();
    change_.wanted.type = change_.inferred->type.type;
    return change_.wanted.type != Type::text;
  }

 private:
  bool fits_declared_type(Type value, std::string_view text) const {
    using Is = rows::Token::Is;
    if (!rows::holds_numbers(value))
      return rows::fits(type_, rows::Token{.is = value == Type::boolean ? Is::boolean : Is::string, .text = text},
                        rows::Conversion::exact);
    const bool has_decimals = storage_.restores_texts || storage_.max_digits > 0;
    if (!has_decimals && !rows::fits_machine_number(text)) return false;
    if (type_.kind != rows::Kind::decimal)
      return rows::fits(type_, rows::Token{.is = Is::number, .text = text}, rows::Conversion::exact);
    const bool is_open = type_.precision == 0 || type_.precision > rows::kMaxDecimalDigits;
    // Every database has room for this.
    const rows::DataType usual{.kind = rows::Kind::decimal, .precision = rows::kMaxDecimalDigits, .scale = 9};
    return ValueRange(is_open && !storage_.restores_texts ? usual : type_).contains(text);
  }

  Alteration::ColumnChange& change_;
  const rows::DataType type_;
  const ValueStorage storage_;
  const runtime::CellOptions cells_;
  rows::ColumnPlan plan_;
};

class TypeRecovery {
 public:
  TypeRecovery(TableStore& store, const WriteOptions& options, const core::Diagnostics& diagnostics)
      : store_(store), options_(options), diagnostics_(diagnostics), plan_(store, options, {}) {}

  Result<void> run(const std::vector<std::string>& columns, const WholeContent& content) {
    FLEXI_TRY(store_.connect({}));
    plan_.forget_types(columns);
    FLEXI_TRY(plan_.cover_all(content));
    for (auto& column : plan_.columns()) {
      const auto name = column.change.wanted.name;
      if (std::ranges::count(columns, name) == 0) continue;
      const auto type = type_of(column);
      if (type.family() == Type::text || type.family() == Type::json) continue;
      FLEXI_TRY(store_.begin());
      const auto recovered = recover(column.change, type);
      if (!recovered) report_failure(name, recovered.error());
      FLEXI_TRY(store_.roll_back());
    }
    return core::ok();
  }

  void report_failure(const std::string& column, const core::Error& error) const {
    if (error.kind == core::ErrorKind::cancelled) return;
    diagnostics_.report("column-change-waits"_code, "the column \"" + column + "\" stays text: " + error.message,
                        "the next run tries again");
  }

 private:
  /// Text, unless the new rows have given it another.
  rows::DataType type_of(const PlannedColumn& column) {
    const auto& change = column.change;
    if (column.is_key || change.is_cast || column.fallback != Type::other) return {};
    if (change.inferred) return rows::DataType::widest(change.inferred->type.type);
    if (change.nearest) return change.nearest->type;
    const auto* source = plan_.fitter().converter().source();
    if (!source) return {};
    for (const auto& declared : source->columns)
      if (plan_.column_of(declared.name) == &column)
        return rows::type_of(declared, source->engine).value_or(rows::DataType());
    return {};
  }

  Result<bool> fit_stored_texts(Alteration::ColumnChange& change, const rows::DataType& type) {
    StoredTexts texts(change, type, store_.traits().storage, plan_.fitter().converter().cells());
    bool all_fit = true, has_values = false;
    FLEXI_TRY(store_.scan_texts(options_.table, change.wanted.name, [&](std::string_view text) {
      has_values = true;
      all_fit = all_fit && texts.take(text);
      return all_fit;
    }));
    return all_fit && has_values;  // a data frame declares doubles for a column without values
  }

  Result<void> recover(Alteration::ColumnChange& change, const rows::DataType& type) {
    const auto& name = change.wanted.name;
    // The first look keeps no reader out.
    FLEXI_TRY(const bool may_fit, fit_stored_texts(change, type));
    if (!may_fit) return core::ok();
    FLEXI_TRY(const auto views, store_.views_on(options_.table, name));
    if (!views.empty()) {
      diagnostics_.report(waiting_for_views(name, "stays text although its values have a type again", views));
      return core::ok();
    }
    FLEXI_TRY(store_.lock_definition(options_.table));
    FLEXI_TRY(const auto table, store_.describe(options_.table));
    change.existing = table.find(name);
    if (!change.existing || !is_own_text(*change.existing)) return core::ok();
    FLEXI_TRY(const bool all_fit, fit_stored_texts(change, type));
    if (!all_fit) return core::ok();
    change.parses_texts = true;
    FLEXI_TRY(store_.alter(table, {.columns = {change}, .is_sync = true}));
    FLEXI_TRY(const auto altered, store_.describe(options_.table));
    FLEXI_TRY(store_.commit());
    if (const auto* now = altered.find(name))
      diagnostics_.report("column-restored"_code, "the column \"" + name + "\" is now " + now->declared_type +
                                                      " instead of text, because all its values fit");
    return core::ok();
  }

  TableStore& store_;
  const WriteOptions& options_;
  const core::Diagnostics& diagnostics_;
  RowsPlan plan_;
};

}  // namespace

bool is_recoverable(Type family) {
  return family != Type::other && family != Type::text && family != Type::bytes && family != Type::json;
}

void list_columns_made_text(RowsPlan& plan, const TableDefinition& altered, std::span<const rows::Row> first,
                            std::vector<std::string>& names) {
  std::map<const PlannedColumn*, StrayWords> inferred;
  for (const auto& column : plan.columns()) {
    const auto* now = column.has_changed() && !column.is_key ? altered.find(column.change.wanted.name) : nullptr;
    if (!now || !is_own_text(*now)) continue;
    const auto* before = column.change.existing;
    const bool had_type = before && before->has_decided_type();
    if (!column.unfit_value.empty() || (had_type && !is_own_text(*before))) names.push_back(now->name);
    else if (!had_type && column.change.inferred) inferred.try_emplace(&column);
  }
  rows::RowParser parser;
  for (const auto& input : first) {
    if (inferred.empty() || !parser.parse(input)) continue;
    for (const auto& field : parser.members()) {
      const auto found = inferred.find(plan.column_of(field.name));
      if (found == inferred.end()) continue;
      const auto value = rows::infer_value(field, input.is_csv_row, plan.fitter().converter().cells());
      found->second.add(value.type.type, field.text);
      if (found->second.has_codes) inferred.erase(found);
    }
  }
  for (auto& [column, values] : inferred) {
    const auto& later_word = column->plan.text_causes().first_word;
    if (values.words == 0 && !later_word.empty()) values.add(Type::text, later_word);
    if (values.are_few()) names.push_back(column->change.wanted.name);
  }
}

std::vector<std::string> recoverable_columns(const TableDefinition& table, const std::vector<std::string>& columns) {
  std::vector<std::string> names;
  for (const auto& column : table.columns)
    if (std::ranges::count(columns, column.name) > 0 && is_own_text(column)) names.push_back(column.name);
  return names;
}

void recover_types(TableStore& store, const WriteOptions& options, const std::vector<std::string>& columns,
                   WholeContent content, const core::Diagnostics& diagnostics) {
  if (columns.empty() || !options.create) return;
  content.at_row = [](core::Error error, std::uint64_t) { return error; };
  TypeRecovery recovery(store, options, diagnostics);
  if (const auto done = recovery.run(columns, content); !done) recovery.report_failure(columns.front(), done.error());
  store.disconnect();
}

}  // namespace flexi::tables
