// SPDX-License-Identifier: Apache-2.0
#include "steps/cell_masks.hpp"

#include <cstdint>
#include <utility>

#include "expressions/change_view.hpp"
#include "runtime/text/json.hpp"
#include "tables/write/masked_columns.hpp"

namespace flexi::steps {

namespace {

constexpr std::uint32_t kTextOid = 25, kCharacterOid = 1042, kVaryingOid = 1043;

bool has_mask(const TableUses& uses, const std::string& table, const std::string& column) {
  const auto masks_it = [&](const std::string& name) {
    return uses.contains(name) && uses.at(name).masked.contains(column);
  };
  return masks_it(table) || masks_it(kEveryTable);
}

/// The type that a mirror gives the column, which has room for the mask's results.
std::string masked_native_type(const std::string& native) {
  rows::Schema table{.engine = "postgresql"};
  table.columns.push_back({.name = "masked", .type = rows::Type::text, .native_type = native});
  tables::widen_masked_columns(table, {{kEveryTable, {"masked"}}}, tables::MaskRoom::unlimited);
  return table.columns.front().native_type;
}

}  // namespace

void CellMasks::begin_row(std::string_view layout, Document& event, const TableUses& uses) {
  if (layout == input_layout_) return;
  input_layout_ = layout;
  auto parsed = drivers::changes::CellLayout::parse(layout);
  const auto change = expressions::ChangeView::of(event);
  needs_events_ = !parsed || parsed->is_plain_row() || !change || change->table().empty();
  if (needs_events_) return;

  layout_ = std::move(*parsed);
  table_ = change->table();
  edits_.clear();
  for (std::size_t i = 0; i < layout_.event.fields.size(); ++i) {
    auto& field = layout_.event.fields[i];
    if (!has_mask(uses, table_, field.column.name)) continue;
    edits_.push_back({.column = i});
    // An event repeats its key, and lists its JSON nulls.
    needs_events_ |= field.is_key || field.type.kind == drivers::changes::ValueType::Kind::json;
    if (field.column.type == kCharacterOid) field.column.type = kVaryingOid;
    layout_.native_types[i] = masked_native_type(layout_.native_types[i]);
  }
  output_layout_ = layout_.str();
}

bool CellMasks::take_result(const Value& result, drivers::changes::CellEdit& edit) const {
  edit.text.reset();
  if (result.is_null()) return !result.is_unknown();
  const auto type = layout_.event.fields[edit.column].column.type;
  if (result.kind != Value::Kind::string || (type != kTextOid && type != kVaryingOid)) return false;
  edit.text = result.text;
  return !result.text.contains('\0') && runtime::is_utf8(result.text);
}

bool CellMasks::apply(Document& event, core::CellSteps::Cells& cells) {
  if (edits_.empty()) return true;
  const auto row = expressions::event_member(event, "after");
  for (auto& edit : edits_) {
    const auto* result = row.find(layout_.event.fields[edit.column].column.name);
    needs_events_ = !result || !take_result(*result, edit);
    if (needs_events_) return false;
  }
  drivers::changes::edit_cells(layout_.encoding, cells.row, edits_, row_);
  cells = {.layout = output_layout_, .row = row_};
  return true;
}

}  // namespace flexi::steps
