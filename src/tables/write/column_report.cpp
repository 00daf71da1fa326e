// SPDX-License-Identifier: Apache-2.0
#include "tables/write/column_report.hpp"

#include <map>
#include <optional>
#include <utility>

#include "rows/column_notes.hpp"
#include "rows/inference.hpp"
#include "rows/row_parser.hpp"
#include "rows/text_evidence.hpp"
#include "runtime/text/cell_format.hpp"

namespace flexi::tables {

namespace {

core::Diagnostic note_on_unfit_value(const ColumnReport::Entry& column) {
  const auto& value = column.unfit_value;
  const bool is_zero_date = value.starts_with("0000-") || value.find("-00") < std::string_view("0000-00-00").size();
  return {"column-widened"_code,
          runtime::cell_problem(column.name, value,
                                "does not fit the destination's own type, so the column is " + column.declared_type),
          is_zero_date ? "to load it as NULL, add zero_dates=null to the source"
                       : "to keep that type, replace such values in a step"};
}

}  // namespace

void ColumnReport::send(const core::Diagnostics& diagnostics, std::span<const rows::Row> records,
                        const runtime::CellOptions& cells) const {
  std::string list;
  std::map<std::string_view, rows::TextEvidence> evidence;
  for (const auto& column : columns) {
    if (column.is_added) {
      list += (list.empty() ? "" : ", ") + column.name;
      if (!column.declared_type.empty()) list += " " + column.declared_type;
    }
    if (column.is_inferred_text) evidence.try_emplace(column.name);
    const auto type = column.declared_type.empty() ? "untyped" : column.declared_type;
    if (!column.unfit_value.empty()) diagnostics.report(note_on_unfit_value(column));
    else if (!column.former_type.empty() && column.former_type != column.declared_type)
      diagnostics.report("column-widened"_code, "the column \"" + column.name + "\" is now " + type + " instead of " +
                                                    column.former_type + ", to match the source's type or values");
  }
  if (is_new_table && !columns.empty()) diagnostics.report("table-created"_code, "created with the columns " + list);
  else if (!list.empty()) diagnostics.report("column-added"_code, "added " + list);
  if (evidence.empty()) return;

  rows::RowParser parser;
  for (const auto& input : records) {
    if (!parser.parse(input)) continue;
    const auto own_cells = runtime::with_cell_format(cells, input.cell_format);
    for (const auto& field : parser.members())
      if (const auto found = evidence.find(field.name); found != evidence.end())
        found->second.add(rows::infer_value(field, input.is_csv_row, own_cells).type.type, field.text,
                          input.is_csv_row);
  }
  rows::ColumnNotes notes;
  for (const auto& column : columns) {
    auto& values = evidence[column.name];
    if (!values.has_text() && column.is_inferred_text && !column.causes.first_word.empty())
      values.add(rows::Type::text, column.causes.first_word, true);
    const auto add = [&](const std::string& value, const std::string& remedy) {
      notes.add(remedy, column.name,
                {"column-is-text"_code, runtime::cell_problem(column.name, value, "has made it a text column"),
                 remedy});
    };
    if (values.is_doubtful() || (column.had_other_type && values.has_text()))
      values.add_table_note(notes, column.name, column.is_key);
    else if (!column.causes.oversized_number.empty())
      add(column.causes.oversized_number,
          "It has too many digits for a decimal. For numbers, change the column to DOUBLE");
    else if (!column.causes.mixed_value.empty() && column.is_inferred_text)
      add(column.causes.mixed_value,
          "The values before it have another type. To choose one, convert the column yourself, or load all rows into "
          "a new table with --cast");
  }
  for (auto& note : notes.merged()) diagnostics.report(std::move(note));
}

}  // namespace flexi::tables
