// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/rows/column_plan.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "drivers/endpoint/suggestion.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/cell_format.hpp"

namespace flexi::connectors::postgres {

using core::Result;

ColumnPlan::ColumnPlan(const Table& table, const WriteOptions& options, std::size_t room, TypeLookup lookup)
    : table_(table), options_(options), room_(room), lookup_(std::move(lookup)) {}

Result<void> ColumnPlan::add(const core::Outgoing& outgoing) {
  const auto known = columns_.size();
  undo_.clear();
  auto added = add_fields(outgoing);
  if (added) return added;
  for (; !undo_.empty(); undo_.pop_back()) undo_.back().first->wanted = undo_.back().second;
  columns_.resize(known);
  return added;
}

std::vector<ColumnPlan::Planned> ColumnPlan::changes() const {
  std::vector<Planned> changed;
  std::ranges::copy_if(columns_, std::back_inserter(changed), [](auto& column) {
    return !column.is_fixed && column.stored != column.wanted;
  });
  return changed;
}

Result<void> ColumnPlan::add_fields(const core::Outgoing& outgoing) {
  if (!parser_.parse(outgoing.record.value_bytes()) || parser_.members().empty())
    return core::invalid_argument(
        "with create=yes, a message must be a JSON object with the fields of a row (for CSV, add ?format=csv to the "
        "source; for a new table of whole messages, add ?payload=payload)");
  if (columns_.empty()) {
    FLEXI_TRY(find_key());
  }
  cells_ = runtime::with_cell_format(options_.cells, outgoing.cell_format);
  FLEXI_TRY(const auto* schema, schemas_.get(outgoing.schema));
  for (const auto& field : parser_.members()) {
    FLEXI_TRY(auto* column, planned_for(field.name));
    if (column->is_fixed) continue;
    const auto* declared =
        schema && column->wanted.inferred.type == tables::Type::other ? schema->find(field.name) : nullptr;
    FLEXI_TRY(auto type,
              declared ? fit_declared(*column, *schema, *declared) : fit_value(*column, field, outgoing.is_csv_row));
    if (type != column->wanted) undo_.emplace_back(column, std::exchange(column->wanted, std::move(type)));
  }
  return core::ok();
}

Result<void> ColumnPlan::find_key() {
  Table future;
  if (table_.oid == 0)
    for (const auto& field : parser_.members())
      future.columns[column_name_for(field.name)].name = column_name_for(field.name);
  for (const auto& name : runtime::parse_list(options_.upsert)) {
    const auto* column = column_of_field(table_.oid == 0 ? future : table_, name, false);
    if (!column) column = future.find(column_name_for(name));
    if (!column) return core::invalid_argument(drivers::missing_upsert_field(name, parser_.members()));
    key_.push_back(column->name);
  }
  return core::ok();
}

Result<ColumnPlan::Planned*> ColumnPlan::planned_for(std::string_view field) {
  if (const auto found = by_field_.find(field); found != by_field_.end()) return found->second;
  const auto* existing = column_of_field(table_, field, true);
  const auto name = existing ? existing->name : column_name_for(field);
  if (const auto same = std::ranges::find(columns_, name, &Planned::name); same != columns_.end())
    return by_field_[std::string(field)] = &*same;
  if (!existing && room_ == 0)
    return core::invalid_argument(
        "the field \"" + std::string(field) +
        "\" needs a column, but a table has at most 1,600: remove fields, or nest them in an object");
  if (!existing) --room_;
  const auto stored = existing ? CreatedType::of(*existing) : std::nullopt;
  columns_.push_back({.name = name,
                      .stored = stored,
                      .wanted = stored.value_or(CreatedType()),
                      .is_key = std::ranges::count(key_, name) > 0,
                      .is_fixed = existing && !stored});
  return by_field_[std::string(field)] = &columns_.back();
}

Result<CreatedType> ColumnPlan::fit_declared(const Planned& column, const tables::Schema& schema,
                                             const tables::Column& declared) const {
  FLEXI_TRY(const auto type, lookup_(schema, declared));
  auto covering = column.wanted.has_only_nulls() ? type : covering_type(column.wanted.copied, type);
  if (!covering.empty()) return CreatedType{.copied = std::move(covering)};
  return core::conflict("the column " + pg::quoted_name(column.name) + " is " + column.wanted.copied +
                            ", but the source's is now " + type,
                        "ALTER " + pg::quoted_name(column.name) + " TYPE " + type + " USING " +
                            pg::quoted_name(column.name) + "::" + type);
}

Result<CreatedType> ColumnPlan::fit_value(const Planned& column, const runtime::JsonMember& field, bool is_cell) const {
  using tables::Type;
  auto value = tables::infer_value(field, is_cell, cells_).type;
  if (value.type == Type::other) return column.wanted;
  if (const auto& copied = column.wanted.copied; !copied.empty()) {
    auto covering = value.type == Type::json ? "" : covering_type(copied, CreatedType{.inferred = value}.sql());
    if (!covering.empty()) return CreatedType{.copied = std::move(covering)};
    if (value.type == Type::timestamptz && (copied == "date" || copied.ends_with("without time zone")))
      return core::invalid_argument(runtime::cell_problem(column.name, field.text,
                                                          "has a time zone, which the column would drop"));
    return column.wanted;
  }
  // As numbers, the cells 1.1 and 1.10 would be the same key, and json has no index.
  if (column.is_key && (value.type == Type::json || (is_cell && value.type == Type::decimal)))
    value = {.type = Type::text};
  auto wider = tables::widened(column.wanted.inferred, value);
  if (column.stored && !tables::can_widen(column.stored->inferred, wider))
    return core::invalid_argument(runtime::cell_problem(column.name, field.text, tables::kCannotWiden));
  return CreatedType{.inferred = std::move(wider)};
}

}  // namespace flexi::connectors::postgres
