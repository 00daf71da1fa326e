// SPDX-License-Identifier: Apache-2.0
#include "formats/xlsx/sheet_columns.hpp"

#include <algorithm>

#include "formats/xlsx/cell_text.hpp"
#include "rows/broken_json.hpp"
#include "runtime/text/cell_format.hpp"

namespace flexi::formats::xlsx {

using core::Result;

namespace {

/// Excel counts UTF-16 code units, and libxlsxwriter counts the characters of escapes too.
bool fits_in_cell(std::string_view text) {
  constexpr std::size_t kMaxCharacters = 32'767, kLongestEscape = 7;
  if (text.size() * kLongestEscape <= kMaxCharacters) return true;
  std::size_t units = 0;
  for (const char c : escaped_text(text)) {
    const auto byte = static_cast<unsigned char>(c);
    if ((byte & 0xC0) != 0x80) units += byte >= 0xF0 ? 2 : 1;
  }
  return units <= kMaxCharacters;
}

WrittenCell cell_in(const SheetColumns::Column& column, const runtime::JsonMember& field,
                    const rows::InferredValue& value) {
  const auto declared = column.plan.declared_family();
  return WrittenCell::of(field, value, declared.value_or(column.plan.inferred().type.type), declared.has_value());
}

}  // namespace

Result<void> SheetColumns::parse(const rows::Row& record) {
  if (!parser_.parse(record))
    return rows::unless_broken_json(record, core::invalid_argument("a message for a table must be a JSON object"));
  indexes_.begin_row();
  return core::ok();
}

Result<void> SheetColumns::check_fields() {
  auto count = columns_.size();
  for (const auto& field : parser_.members()) {
    if (!indexes_.find(field.name)) ++count;
    if (!fits_in_cell(field.text) || !fits_in_cell(field.name))
      return core::invalid_argument(runtime::cell_problem(
          field.name, field.text,
          "has more than the 32,767 characters of a cell: shorten it with a step, or write CSV"));
  }
  if (count > kMaxSheetColumns) return core::invalid_argument("a sheet has at most 16,384 columns");
  indexes_.begin_row();
  return core::ok();
}

Result<void> SheetColumns::observe(const rows::Row& record) {
  FLEXI_TRY(parse(record));
  FLEXI_TRY(check_fields());
  FLEXI_TRY(const auto* schema, schemas_.get(record.schema));
  const auto options = runtime::with_cell_format({}, record.cell_format);
  if (record.schema != schema_text_) {
    schema_text_ = record.schema;
    ++schema_number_;
  }
  for (const auto& field : parser_.members()) {
    const auto* index = indexes_.find(field.name);
    if (!index) {
      index = &indexes_.add(field.name, columns_.size());
      columns_.push_back({.plan = rows::ColumnPlan(std::string(field.name))});
    }
    auto& column = columns_[*index];
    if (column.last_schema != schema_number_) column.plan.declare(schema);
    column.last_schema = schema_number_;
    FLEXI_TRY(const auto value, column.plan.widen(field, record.is_csv_row, options));
    column.longest = std::max(column.longest, field.text.size());
    const auto change = column.change.empty() ? cell_in(column, field, value).change : "";
    if (!change.empty()) column.change = runtime::cell_problem(field.name, field.text, change);
  }
  return core::ok();
}

Result<void> SheetColumns::visit_cells(const rows::Row& record, const VisitCell& visit) {
  FLEXI_TRY(parse(record));
  const auto options = runtime::with_cell_format({}, record.cell_format);
  for (const auto& field : parser_.members()) {
    const auto index = *indexes_.find(field.name);
    const auto value = rows::infer_value(field, record.is_csv_row, options);
    FLEXI_TRY(visit(index, cell_in(columns_[index], field, value), field.text));
  }
  return core::ok();
}

std::optional<core::Diagnostic> SheetColumns::loss() const {
  std::string problems;
  for (const auto& column : columns_)
    if (!column.change.empty()) problems += (problems.empty() ? "" : "; ") + column.change;
  if (problems.empty()) return std::nullopt;
  return core::Diagnostic{"xlsx-value-changed"_code, problems};
}

}  // namespace flexi::formats::xlsx
