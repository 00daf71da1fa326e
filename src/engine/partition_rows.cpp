// SPDX-License-Identifier: Apache-2.0
#include "engine/partition_rows.hpp"

#include <utility>

#include "runtime/text/cell_values.hpp"
#include "tables/similar_name.hpp"

namespace flexi::engine {

using core::Result;
using runtime::JsonMember;

namespace {

/// A workbook or a data frame may give a day as its midnight.
bool spells_value(const JsonMember& field, const rows::Row& row, const std::string& value) {
  const auto text = with_iso_date(field.text, row);
  if (field.kind == JsonMember::Kind::null || !text.starts_with(value)) return false;
  const auto rest = text.substr(value.size());
  return rest.empty() || rest == "T00:00:00" || rest == " 00:00:00";
}

}  // namespace

const JsonMember* PartitionRows::find_field(const rows::Row& row) {
  if (!parser_.parse(row)) return nullptr;
  const auto fields = parser_.members();
  if (names_version_ != parser_.names_version()) {
    names_version_ = parser_.names_version();
    const auto* found = tables::find_name(fields, partition_.column, &JsonMember::name);
    position_ = found ? std::optional(static_cast<std::size_t>(found - fields.data())) : std::nullopt;
  }
  return position_ ? &fields[*position_] : nullptr;
}

/// @return whether they have the column
Result<bool> PartitionRows::check_values(const rows::RowSpool& rows) {
  const auto stray_row = [&](std::uint64_t number, std::string_view value) {
    const auto problem = "is not in the partition " + partition_.str() + " (to leave out such rows, add --where)";
    return core::invalid_argument(rows.locate(number) + ": " +
                                  runtime::cell_problem(partition_.column, value, problem));
  };
  bool has_column = false;
  std::optional<std::uint64_t> without_column;
  FLEXI_TRY(rows.for_each_row([&](const rows::Row& row) -> Result<void> {
    const auto* field = find_field(row);
    if (field && !spells_value(*field, row, partition_.value)) return stray_row(row.number, field->text);
    if (field) has_column = true;
    else without_column = row.number;
    if (has_column && without_column) return stray_row(*without_column, "null");
    return core::ok();
  }));
  return has_column;
}

Result<std::optional<bool>> PartitionRows::apply(rows::RowSpool& rows, rows::SampleRow& sample) {
  if (rows.size() == 0 && sample.value.empty()) return std::optional<bool>();
  FLEXI_TRY(const bool has_column, rows.size() > 0 ? check_values(rows) : find_field(sample.row()) != nullptr);
  const bool needs_column = !job_.sink->traits().omits_partition_column;
  if (has_column == needs_column) return std::optional(!has_column);

  FieldEdits edits{.removes_similar_names = true, .last_field = job_.options.stamp_field};
  if (needs_column) edits.added = {partition_.column, partition_.value, partition_.value_type()};
  else edits.removed = {partition_.column};
  FieldEditor editor(std::move(edits));
  FLEXI_TRY(sample, editor.edit(sample));
  std::optional<core::Error> failure;
  FLEXI_TRY(rows.rewrite([&](const rows::Row& row) -> std::optional<rows::Row> {
    auto edited = editor.edit(row);
    if (edited) return edited.value();
    failure = std::move(edited).error();
    return std::nullopt;
  }));
  if (failure) return *failure;
  return std::optional(!has_column);
}

}  // namespace flexi::engine
