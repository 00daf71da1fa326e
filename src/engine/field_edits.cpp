// SPDX-License-Identifier: Apache-2.0
#include "engine/field_edits.hpp"

#include <algorithm>

#include "runtime/text/cell_values.hpp"
#include "tables/masks/column_patterns.hpp"
#include "tables/similar_name.hpp"

namespace flexi::engine {

using core::Result;
using runtime::JsonMember;

bool is_same_field(std::string_view one, std::string_view other) {
  return tables::loose_name(one) == tables::loose_name(other);
}

bool excludes_field(std::string_view exclusion, std::string_view field) {
  if (!tables::is_column_pattern(exclusion)) return is_same_field(exclusion, field);
  return tables::pattern_matches(tables::loose_name(exclusion), tables::loose_name(field));
}

std::string with_iso_date(std::string_view text, const rows::Row& row) {
  const auto order = core::Headers{row.cell_format}.find("dates");
  if (!order) return std::string(text);
  const auto date = runtime::read_date(text, {.dates = std::string(*order)});
  return date ? date.value().value_or(std::string(text)) : std::string(text);
}

void remove_columns(rows::Schema& schema, const tables::Names& names) {
  const auto is_removed = [&names](const auto& item) { return tables::has_name(names, item.name); };
  std::erase_if(schema.columns, is_removed);
  std::erase_if(schema.objects, is_removed);
  if (std::ranges::find_first_of(schema.key, names) != schema.key.end()) schema.key.clear();
}

const std::string* FieldEditor::removal_of(std::string_view field) const {
  auto found = std::ranges::find_if(edits_.removed, [&](const std::string& name) {
    return name == field || (edits_.removes_similar_names && is_same_field(name, field));
  });
  if (found == edits_.removed.end() && edits_.removes_similar_names)
    found = std::ranges::find_if(edits_.removed, std::bind_back(excludes_field, field));
  return found == edits_.removed.end() ? nullptr : &*found;
}

Result<void> FieldEditor::choose_fields() {
  const auto fields = parser_.members();
  kept_.clear();
  for (std::size_t i = 0; i < fields.size(); ++i) {
    if (edits_.added && is_same_field(fields[i].name, edits_.added->name))
      return core::invalid_argument("it already has the column \"" + edits_.added->name +
                                    "\": choose another name, or leave that one out with --exclude-column");
    const auto* removal = removal_of(fields[i].name);
    if (!removal) kept_.push_back(i);
    else if (!tables::has_name(found_, *removal)) found_.push_back(*removal);
  }
  names_version_ = parser_.names_version();
  return core::ok();
}

Result<void> FieldEditor::edit_schema(const rows::Row& row) {
  FLEXI_TRY(auto schema, row.schema.empty() ? rows::Schema() : rows::Schema::parse(row.schema));
  tables::Names removed;
  for (const auto& column : schema.columns)
    if (removal_of(column.name)) removed.push_back(column.name);
  remove_columns(schema, removed);
  // As a cell, 1.10 would be a number, and NA a gap.
  if (edits_.added && edits_.added->type == rows::Type::text && row.is_csv_row)
    schema.columns.push_back(rows::text_column(edits_.added->name, schema.engine));
  edited_schema_ = schema.columns.empty() ? "" : schema.str();
  schema_ = row.schema;
  has_cells_ = row.is_csv_row;
  return core::ok();
}

Result<rows::Row> FieldEditor::edit(const rows::Row& row) {
  if (!parser_.parse(row)) return row;  // the sink explains that it is no row
  FLEXI_TRY(names_version_ == parser_.names_version() ? core::ok() : choose_fields());
  FLEXI_TRY(schema_ == row.schema && has_cells_ == row.is_csv_row ? core::ok() : edit_schema(row));
  auto edited = row;
  edited.schema = edited_schema_;
  if (!edits_.added && kept_.size() == parser_.members().size()) return edited;
  fields_.clear();
  for (const auto position : kept_) fields_.push_back(parser_.members()[position]);
  if (const auto& added = edits_.added) {
    const auto kind = added->type == rows::Type::integer ? JsonMember::Kind::scalar : JsonMember::Kind::string;
    const bool precedes_last =
        !edits_.last_field.empty() && !fields_.empty() && fields_.back().name == edits_.last_field;
    fields_.insert(fields_.end() - (precedes_last ? 1 : 0), {added->name, kind, added->value});
  }
  return renderer_.with_fields(edited, fields_);
}

Result<rows::SampleRow> FieldEditor::edit(const rows::SampleRow& sample) {
  if (sample.value.empty()) return sample;
  FLEXI_TRY(const auto row, edit(sample.row()));
  return rows::SampleRow{.value = std::string(row.value), .schema = std::string(row.schema)};
}

}  // namespace flexi::engine
