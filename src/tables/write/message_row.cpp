// SPDX-License-Identifier: Apache-2.0
#include "tables/write/message_row.hpp"

#include <algorithm>

#include "drivers/wire/content.hpp"
#include "rows/broken_json.hpp"
#include "runtime/text/json.hpp"
#include "tables/write/fit_to_rows.hpp"
#include "tables/write/repeated_columns.hpp"
#include "tables/write/roles.hpp"

namespace flexi::tables {

using core::Result;

namespace {

/// A plan costs more than one row, and a schema that marks JSON nulls may change with each.
constexpr std::size_t kRowsBeforePlan = 2;

}  // namespace

void MessageRow::set_table(const TableDefinition& table, const Roles& roles) {
  table_ = &table;
  roles_ = roles;
  by_field_.clear();
  uses_.assign(table.columns.size(), {});
  order_.clear();
  slots_version_ = 0;
  row_.key = roles.key.empty() && roles.id ? Key{roles.id} : roles.key;
}

Result<void> MessageRow::begin_row(const rows::Row& input) {
  const bool is_same_input =
      input.schema == schema_ && input.cell_format == cell_format_ && input.is_csv_row == has_cells_;
  input_rows_ = is_same_input ? input_rows_ + 1 : 0;
  if (input_rows_ == kRowsBeforePlan) slots_version_ = 0;
  if (is_same_input && !has_converted_) return core::ok();
  has_converted_ = true;  // in case it fails
  FLEXI_TRY(converter_.begin_row(input));
  has_converted_ = false;
  row_.source = converter_.source();
  if (is_same_input) return core::ok();
  schema_ = input.schema;
  cell_format_ = input.cell_format;
  has_cells_ = input.is_csv_row;
  ++input_;
  slots_version_ = 0;
  return core::ok();
}

Result<void> MessageRow::convert(const rows::Row& input) {
  FLEXI_TRY(begin_row(input));
  if (roles_.payload && !is_exported_row(input)) {
    has_converted_ = true;
    row_.cells.clear();
    row_.add(*roles_.payload, converter_.without_nul(payload_value(input.message->record), roles_.payload->rules));
  } else {
    FLEXI_TRY(add_fields(input));
  }
  if (roles_.id && !row_.has(roles_.id)) row_.add(*roles_.id, {Value::Kind::identifier, input.message->id});
  if (row_.cells.empty()) return core::invalid_argument("the row has no values");
  if (roles_.key.empty()) return core::ok();
  return check_upsert_key(row_, input.is_csv_row, options_);
}

std::string MessageRow::unfilled_columns(const rows::Row& input) const {
  rows::RowParser fields;
  if (!fields.parse(input)) return {};
  std::string names;
  for (const auto& field : fields.members()) {
    const auto* column = table_->find_similar(field.name);
    if (!column || column->has_default || column->is_identity || row_.has(column)) continue;
    names += (names.empty() ? "" : ", ") + store_.quote(column->name);
  }
  return names;
}

std::string MessageRow::absent_columns() const {
  std::string names;
  for (const auto& column : table_->columns) {
    const bool is_automatic = column.has_default || column.is_identity || column.is_generated || &column == roles_.id;
    if (is_automatic || uses_[column.index].row == row_number_) continue;
    names += (names.empty() ? "" : ", ") + store_.quote(column.name);
  }
  return names;
}

/// A CSV row that has a cell for the payload column, and none without a column, as in an export of the same table.
bool MessageRow::is_exported_row(const rows::Row& input) {
  if (!input.is_csv_row || options_.implied_payload.empty() || roles_.payload->rules.type == Type::bytes) return false;
  if (!parser_.parse(input)) return false;
  const auto column_of = [this](const runtime::JsonMember& field) { return table_->find_similar(field.name); };
  return std::ranges::count(parser_.members(), roles_.payload, column_of) == 1 &&
         std::ranges::count(parser_.members(), nullptr, column_of) == 0;
}

Value MessageRow::payload_value(const core::Record& record) {
  const auto type = roles_.payload->rules.type;
  const auto text = record.value_bytes();
  if (!record.value && (type == Type::bytes || !options_.envelope)) return {};
  if (type == Type::bytes) return {Value::Kind::bytes, text};
  if (options_.envelope || !runtime::is_utf8(text))
    return {Value::Kind::json, converter_.keep(drivers::wire::payload_of(record).text)};
  if (type != Type::json) return {Value::Kind::text, text};
  return runtime::is_json(text) ? Value{Value::Kind::json, text} : converter_.as_json(text);
}

Result<void> MessageRow::add_fields(const rows::Row& input) {
  if (!parser_.parse(input) || parser_.members().empty()) return rows::unless_broken_json(input, not_a_row());
  if (slots_version_ != parser_.names_version()) {
    FLEXI_TRY(match_columns());
  }
  const auto fields = parser_.members();
  row_.cells.resize(slots_.size());
  auto cell = row_.cells.begin();
  for (const auto& slot : slots_) {
    if (slot.field == Slot::kAbsent) {
      *cell++ = {.column = slot.column};
      continue;
    }
    const auto& field = fields[slot.field];
    cell->column = slot.column;
    cell->field = field;
    if (!slot.unchanged.take(field, cell->value)) {
      FLEXI_TRY(const bool is_kept, convert_cell(*cell));
      if (!is_kept) continue;
    }
    ++cell;
  }
  row_.cells.erase(cell, row_.cells.end());
  return core::ok();
}

Result<bool> MessageRow::convert_cell(Row::Cell& cell) {
  const auto& column = *cell.column;
  has_converted_ = true;
  auto value = converter_.convert(cell.field, column.rules);
  if (!value) return cell.refusal(std::move(value).error());
  cell.value = converter_.without_nul(value.value(), column.rules);
  if (column.is_generated) return check_generated(cell);
  return &column != roles_.id || !cell.value.text.empty();
}

Result<bool> MessageRow::check_generated(const Row::Cell& cell) const {
  const auto& column = *cell.column;
  if (column.is_identity && std::ranges::count(roles_.key, &column) > 0) return true;
  if (has_cells_ && cell.value.kind == Value::Kind::null) return false;
  const auto remedy =
      column.is_identity ? " (to keep such values, add ?upsert=" + column.name + ")" : ": remove the field in a step";
  return cell.refusal(core::invalid_argument("is for a GENERATED ALWAYS column" + remedy));
}

void MessageRow::find_unchanged_values(Match& match, std::string_view field) const {
  const auto& column = *match.column;
  match.unchanged = {};
  if (input_rows_ < kRowsBeforePlan) return;
  match.input = input_;
  if (!column.is_generated && &column != roles_.id && !options_.nul.is_set())
    match.unchanged = UnchangedValues(field, column.rules, converter_);
}

MessageRow::Match* MessageRow::match_of(std::string_view field) {
  if (auto* known = by_field_.find(field)) return known;
  const auto* column = table_->column_of(field, options_.create);
  return column ? &by_field_.add(field, {.column = column}) : nullptr;
}

void MessageRow::list_column(const TargetColumn& column) {
  auto& use = uses_[column.index];
  if (use.is_listed) return;
  use.is_listed = true;
  order_.push_back(&column);
  slots_version_ = 0;
}

void MessageRow::expect_columns_of(std::span<const core::Outgoing> following) {
  constexpr std::size_t kMaxRows = 256;
  if (!roles_.key.empty() || roles_.payload) return;
  runtime::JsonMembers fields;
  for (const auto& outgoing : following.first(std::min(following.size(), kMaxRows))) {
    if (order_.size() == uses_.size()) return;
    if (!fields.parse(outgoing.record.value_bytes())) return;
    by_field_.begin_row();
    for (const auto& field : fields.members())
      if (const auto* match = match_of(field.name)) list_column(*match->column);
  }
}

Result<void> MessageRow::match_columns() {
  const auto fields = parser_.members();
  slots_version_ = 0;
  ++row_number_;
  by_field_.begin_row();
  for (std::size_t i = 0; i < fields.size(); ++i) {
    const auto name = fields[i].name;
    auto* known = match_of(name);
    if (!known)
      return core::invalid_argument("the table has no column " + store_.quote(name) +
                                    " (?create=yes adds new columns)");
    const auto* column = known->column;
    if (known->input != input_) find_unchanged_values(*known, name);

    auto& use = uses_[column->index];
    list_column(*column);
    // A server that reads JSON keeps the last of two members with one name.
    if (use.row == row_number_ && (fields[use.slot.field].name != name || column->rules.typing != Typing::server))
      return two_fields_error(store_, fields[use.slot.field].name, name, *column);
    use.row = row_number_;
    use.slot = {.column = column, .field = i, .unchanged = known->unchanged};
  }
  slots_.clear();
  for (const auto* column : order_) {
    const auto& use = uses_[column->index];
    if (use.row == row_number_) slots_.push_back(use.slot);
    else if (column->is_null_if_absent && roles_.key.empty() && column != roles_.id)
      slots_.push_back({.column = column});
  }
  slots_version_ = parser_.names_version();
  return core::ok();
}

}  // namespace flexi::tables
