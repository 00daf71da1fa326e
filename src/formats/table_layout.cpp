// SPDX-License-Identifier: Apache-2.0
#include "formats/table_layout.hpp"

#include <algorithm>
#include <utility>

#include "rows/broken_json.hpp"
#include "rows/engine.hpp"
#include "rows/short_text.hpp"
#include "rows/value_fit.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats {

using core::Result;

namespace {

runtime::JsonMember member_of(const rows::Token& token) {
  using Member = runtime::JsonMember::Kind;
  return {token.name, token.is == rows::Token::Is::string ? Member::string : Member::scalar, token.text};
}

/// A table of a server has the same columns in every row, and its values have their declared types.
bool is_closed(const rows::Schema* schema) {
  if (!schema) return false;
  const auto& engine = rows::engine_named(schema->engine);
  return !engine.uses_data_types && !engine.has_dynamic_types;
}

bool is_json_text(const rows::Schema* schema, const rows::Token& member) {
  const auto* source = schema && member.is == rows::Token::Is::string ? schema->find(member.name) : nullptr;
  if (!source || source->type != rows::Type::text) return false;
  return rows::may_hold_json_text(*source, rows::engine_named(schema->engine)) && runtime::is_json(member.text);
}

rows::Token::Is token_kind(tables::Value::Kind kind) {
  switch (kind) {
    case tables::Value::Kind::null: return rows::Token::Is::null;
    case tables::Value::Kind::boolean: return rows::Token::Is::boolean;
    case tables::Value::Kind::number: return rows::Token::Is::number;
    case tables::Value::Kind::json: return rows::Token::Is::opaque;
    default: return rows::Token::Is::string;
  }
}

}  // namespace

void TableLayout::Column::fix(rows::DataType type) {
  rules = rules_of(type);
  chosen = type;
  plan.fix(std::move(type));
}

TableLayout::TableLayout(const LayoutRules& rules)
    : casts_(rules.casts), noun_(rules.noun), max_columns_(kMaxTableColumns + rules.inherited.size()),
      converts_(!rules.fixed.empty() || !rules.casts.empty()) {
  for (const auto& type : rules.inherited) {
    column_named(type.name).plan.inherit(type);
    casts_.type_for(nullptr, type.name);  // its cast counts as used, even if no row has the field
  }
  for (const auto& type : rules.fixed) column_named(type.name).fix(type);
}

TableLayout::Column& TableLayout::column_named(const std::string& name) {
  const auto [entry, is_new] = by_lower_name_.emplace(runtime::in_lower_case(name), columns_.size());
  if (is_new) columns_.push_back({.plan = rows::ColumnPlan(name)});
  return columns_[entry->second];
}

Result<void> TableLayout::add(const rows::Row& row, std::vector<rows::Field>& fields) {
  const auto* object = tokens_.parse(row);
  if (!object || object->is != rows::Token::Is::object) {
    const auto* limit = row.value.size() > rows::JsonTokens::kMaxTokens ? " of at most 1,000,000 values" : "";
    const auto problem = "a message for " + noun_ + " must be a JSON object" + limit;
    return rows::unless_broken_json(row, core::invalid_argument(problem));
  }
  FLEXI_TRY(adopt_conventions(row));
  const auto known = columns_.size();
  if (auto assigned = assign_columns(*object, row.is_csv_row, fields); !assigned) {
    matched_names_ = 0;
    for (; columns_.size() > known; columns_.pop_back())
      by_lower_name_.erase(runtime::in_lower_case(columns_.back().plan.name()));
    return assigned;
  }
  for (const auto& [position, member] : unsettled_) {
    auto& field = fields[position];
    columns_[field.column].plan.add(field, *member, schema_, spare_nodes_);
  }
  return core::ok();
}

Result<void> TableLayout::adopt_conventions(const rows::Row& row) {
  if (row.is_csv_row || converts_) {
    FLEXI_TRY(converter_.begin_row({.is_csv_row = row.is_csv_row, .cell_format = row.cell_format}));
  }
  if (row.schema == schema_text_) return core::ok();
  FLEXI_TRY(schema_, schemas_.get(row.schema));
  schema_text_ = row.schema;
  ++schema_number_;
  matched_names_ = 0;
  return core::ok();
}

[[gnu::noinline]] Result<void> TableLayout::match_columns(const rows::Token& object) {
  ++row_number_;
  matched_.clear();
  for (const auto* member = object.first(); member != object.next(); member = member->next()) {
    auto index = matched_.empty() ? 0 : matched_.back() + 1;
    if (index == columns_.size() || !rows::is_same_text(columns_[index].plan.name(), member->name)) {
      FLEXI_TRY(index, find_or_add_column(member->name));
    }
    auto& column = columns_[index];
    if (column.last_row == row_number_)
      return core::invalid_argument("the field \"" + column.plan.name() +
                                    "\" occurs twice, or differs from another only in case: rename it with a step");
    column.last_row = row_number_;
    if (column.last_schema != schema_number_) apply_schema(column);
    column.last_schema = schema_number_;
    matched_.push_back(index);
  }
  if (columns_.empty())
    return core::invalid_argument("the first message for " + noun_ + " must have at least one field");
  matched_names_ = tokens_.names_version();
  return core::ok();
}

Result<std::size_t> TableLayout::find_or_add_column(std::string_view name) {
  auto lower = runtime::in_lower_case(name);
  if (const auto found = by_lower_name_.find(lower); found != by_lower_name_.end()) return found->second;
  if (!rows::is_storable_name(name))
    return core::invalid_argument("a field's name is empty or contains NUL: rename it with a step");
  if (columns_.size() >= max_columns_)
    return core::invalid_argument("the field \"" + std::string(name) + "\" exceeds the limit of " +
                                  std::to_string(kMaxTableColumns) + " columns");
  by_lower_name_.emplace(std::move(lower), columns_.size());
  columns_.push_back({.plan = rows::ColumnPlan(std::string(name))});
  return columns_.size() - 1;
}

void TableLayout::apply_schema(Column& column) {
  has_open_schema_ |= !is_closed(schema_);
  auto cast = casts_.type_for(schema_, column.plan.name());
  if (cast && !column.plan.is_fixed() && !column.plan.has_values()) {
    column.fix(std::move(*cast));
    column.is_cast = true;
  }
  column.plan.declare(schema_);
}

Result<void> TableLayout::assign_columns(const rows::Token& object, bool has_cells, std::vector<rows::Field>& fields) {
  if (matched_names_ != tokens_.names_version()) [[unlikely]] {
    FLEXI_TRY(match_columns(object));
  }
  fields.resize(matched_.size());
  unsettled_.clear();
  const auto& cells = converter_.cells();
  const bool is_plain =
      !has_cells || (cells.null.empty() && cells.dates.empty() && (cells.decimal.empty() || cells.decimal == "."));
  auto* const columns = columns_.data();
  const auto* member = object.first();
  for (auto* field = fields.data(); const auto index : matched_) {
    field->column = index;
    field->value.is = member->is;
    field->value.text = member->text;
    field->nested = nullptr;
    field->cell.reset();
    field->parsed.form = rows::ParsedValue::Form::unknown;
    if (!is_plain || !columns[index].plan.take_settled(*field, has_cells)) [[unlikely]] {
      unsettled_.emplace_back(field - fields.data(), member);
      FLEXI_TRY(read_unsettled(*field, *member, has_cells));
    }
    ++field;
    member = member->next();
  }
  return core::ok();
}

[[gnu::noinline]] Result<void> TableLayout::read_unsettled(rows::Field& field, const rows::Token& member,
                                                           bool has_cells) {
  auto& plan = columns_[field.column].plan;
  if (member.size > 1) field.nested = &member;
  if (plan.is_fixed()) return convert(field, member);
  return plan.read(field, member, has_cells ? &converter_.cells() : nullptr);
}

Result<void> TableLayout::convert(rows::Field& field, const rows::Token& member) {
  using Is = rows::Token::Is;
  const auto& column = columns_[field.column];
  const auto refusal = [&](const std::string& problem) {
    return core::invalid_argument(runtime::cell_problem(column.plan.name(), member.text, problem));
  };
  if (column.chosen.kind == rows::Kind::json && is_json_text(schema_, member)) {
    field.value = {.is = Is::opaque, .text = member.text};
    return core::ok();
  }
  const bool is_scalar = member.is == Is::number || member.is == Is::boolean;
  if (member.is == Is::string || (is_scalar && column.is_cast)) {
    const auto value = column.is_cast ? cast_value(converter_, member_of(member), column.rules)
                                      : converter_.convert(member_of(member), column.rules);
    if (!value) return refusal(value.error().message);
    field.value = {.is = token_kind(value.value().kind), .text = value.value().text};
  }
  if (rows::fits(column.chosen, field, rows::Conversion::requested)) return core::ok();
  return refusal("does not fit " + column.chosen.str() + " (change the option " +
                 (column.is_cast ? "cast)" : "types)"));
}

std::vector<rows::DataType> TableLayout::types() const {
  std::vector<rows::DataType> types;
  for (const auto& column : columns_) types.push_back(column.plan.type());
  return types;
}

std::vector<std::string> TableLayout::field_names() const {
  std::vector<std::string> names;
  for (const auto& column : columns_)
    if (column.last_row != 0) names.push_back(column.plan.name());
  return names;
}

std::vector<rows::DataType> TableLayout::limited_types() const {
  std::vector<rows::DataType> types;
  for (const auto& column : columns_)
    if (auto type = column.plan.limited_type()) types.push_back(std::move(*type));
  return types;
}

std::vector<TypeChange> TableLayout::changes() const {
  std::vector<TypeChange> changes;
  for (const auto& column : columns_) {
    const auto& plan = column.plan;
    if (!plan.inherited()) break;
    TypeChange change{
        .column = plan.name(), .from = plan.inherited()->str(), .to = plan.type().str(), .is_cast = column.is_cast};
    if (change.from != change.to) changes.push_back(std::move(change));
  }
  return changes;
}

bool TableLayout::depends_on_values() const {
  const auto is_open = [](const Column& column) { return column.last_row != 0 && column.plan.depends_on_values(); };
  return has_open_schema_ || std::ranges::any_of(columns_, is_open);
}

std::optional<core::Diagnostic> TableLayout::loss() const {
  auto note = casts_.unused();
  if (note) return note;
  for (const auto& column : columns_) column.plan.extend_text_note(note);
  if (note) return note;
  std::string widened;
  for (const auto& column : columns_)
    if (const auto misfit = column.plan.misfit(); !misfit.empty()) widened += (widened.empty() ? "" : "; ") + misfit;
  if (!widened.empty())
    return core::Diagnostic{"column-widened"_code, widened,
                            "to refuse such rows instead, choose the type with the option cast"};
  const auto kept = std::ranges::find_if(columns_, &rows::ColumnPlan::keeps_times_as_stored, &Column::plan);
  if (kept == columns_.end()) return std::nullopt;
  return core::Diagnostic{"times-kept-as-stored"_code,
                          "the column " + kept->plan.name() + " is copied as text or numbers, because some of its " +
                              "values are no times, or their unit is uncertain",
                          "correct those values"};
}

}  // namespace flexi::formats
