// SPDX-License-Identifier: Apache-2.0
#include "tables/write/rows_plan.hpp"

#include <algorithm>

#include "drivers/endpoint/suggestion.hpp"
#include "rows/broken_json.hpp"
#include "runtime/config/typed_values.hpp"
#include "tables/similar_name.hpp"
#include "tables/write/column_names.hpp"
#include "tables/write/source_type_change.hpp"

namespace flexi::tables {

using core::Result;

RowsPlan::RowsPlan(TableStore& store, const WriteOptions& options, RoleNames roles, core::Diagnostics diagnostics)
    : store_(store), options_(options), roles_(std::move(roles)), fitter_(store, options, std::move(diagnostics)) {}

Result<std::size_t> RowsPlan::cover(std::span<const rows::Row> records) {
  FLEXI_TRY(reset());
  if (!roles_.payload.empty()) return records.size();
  const auto distinct = separations();
  for (std::size_t i = 0; i < records.size(); ++i) {
    const bool is_row = parser_.parse(records[i]) && !parser_.members().empty();
    if (!is_row && i == 0) return rows::unless_broken_json(records[i], not_a_row());
    if (!is_row) continue;  // it is rejected in its turn
    if (is_known_row(records[i], parser_.members(), parser_.names_version())) continue;
    const auto added = add_row(records[i], parser_.members());
    watched_version_ = parser_.names_version();
    if (separations() > distinct) return cover(records);
    if (!added && i == 0) return added.error();
    if (!added) return cover(records.first(i));
  }
  watched_version_ = 0;  // fits() has another parser
  return records.size();
}

bool RowsPlan::fits(const rows::Row& input, std::span<const runtime::JsonMember> fields, std::uint64_t names_version) {
  if (is_changed_ || is_known_row(input, fields, names_version)) return !is_changed_;
  if (!add_row(input, fields)) is_changed_ = true;
  watched_version_ = names_version;
  return !is_changed_;
}

Result<void> RowsPlan::cover_all(const WholeContent& content) {
  fitter_.join_days_and_times(content.joins_days_and_times);
  FLEXI_TRY(reset());
  if (!roles_.payload.empty()) return core::ok();
  const auto distinct = separations();
  const auto covered = content.replay([&](std::span<const rows::Row> records) -> Result<void> {
    for (const auto& input : records) {
      const bool is_row = parser_.parse(input) && !parser_.members().empty();
      if (!is_row) return content.at_row(rows::unless_broken_json(input, not_a_row()), input.number);
      if (is_known_row(input, parser_.members(), parser_.names_version())) continue;
      watched_version_ = parser_.names_version();
      if (auto added = add_row(input, parser_.members()); !added) return content.at_row(added.error(), input.number);
    }
    return core::ok();
  });
  return separations() > distinct ? cover_all(content) : covered;
}

ColumnChanges RowsPlan::changes() const {
  ColumnChanges changes;
  for (const auto& column : columns_) {
    if (!column.has_changed()) continue;
    const auto& change = column.change;
    const auto* existing = change.existing;
    const bool keeps_type = existing && existing->inferred && change.inferred &&
                            existing->inferred->type.type == change.inferred->type.type;
    changes.all.push_back(change.wanted.name);
    if (!existing) changes.added.push_back(change.wanted.name);
    if (!existing || !existing->has_decided_type() || keeps_type) continue;
    changes.widened.push_back(change.wanted.name);
    const auto family = change.inferred ? change.inferred->type.type : declared_family(store_, change);
    if (family == Type::text && existing->rules.type != Type::text) changes.made_text.push_back(change.wanted.name);
  }
  return changes;
}

bool RowsPlan::has_changes() const { return std::ranges::any_of(columns_, &PlannedColumn::has_changed); }

std::vector<std::string> RowsPlan::retyped_columns() const {
  std::vector<std::string> names;
  for (const auto& column : columns_)
    if (column.is_retyped()) names.push_back(column.change.existing->name);
  return names;
}

PlannedColumn* RowsPlan::column_of(std::string_view field) {
  const auto* known = by_field_.find(field);
  return known ? known->column : nullptr;
}

Result<void> RowsPlan::carry_out() const {
  Alteration alteration{.key = future_.key, .is_sync = options_.is_sync};
  for (const auto& column : columns_)
    if (column.has_changed()) alteration.columns.push_back(column.change);
  return store_.alter(table_, alteration);
}

ColumnReport RowsPlan::report_on(const TableDefinition& altered) const {
  ColumnReport report{.is_new_table = !table_.exists()};
  for (const auto& column : columns_) {
    const auto& change = column.change;
    const auto* stored = altered.find(change.wanted.name);
    if (!stored || !column.has_changed()) continue;
    const bool is_text = change.inferred && change.wanted.type == Type::text;
    const bool had_type = change.existing && change.existing->has_decided_type();
    report.columns.push_back({.name = stored->name,
                              .declared_type = stored->declared_type,
                              .is_inferred_text = is_text,
                              .had_other_type =
                                  is_text && change.existing && change.existing->inferred->type.type != Type::other,
                              .is_key = column.is_key,
                              .causes = column.plan.text_causes(),
                              .former_type = had_type ? change.existing->declared_type : "",
                              .is_added = !change.existing,
                              .unfit_value = column.unfit_value});
  }
  return report;
}

Result<void> RowsPlan::reset() {
  FLEXI_TRY(table_, store_.describe(options_.table));
  for (auto& column : table_.columns) {
    if (std::ranges::count(forgotten_, column.name) == 0) continue;
    column = {
        .name = column.name, .index = column.index, .inferred = InferredColumn(), .is_created = column.is_created};
  }
  future_ = table_;
  columns_.clear();
  by_field_.clear();
  watched_version_ = 0;
  loose_names_.clear();
  is_changed_ = false;
  for (const auto& column : table_.columns) loose_names_.insert(loose_name(column.name));
  for (const auto& column : table_.columns)
    columns_.push_back({.change = PlannedColumn::as_it_is(column),
                        .is_key = std::ranges::count(table_.key, column.name) > 0});
  for (const auto& name : runtime::parse_list(options_.upsert))
    if (const auto* column = table_.column_of(name, false)) columns_[column->index].is_key = true;
  if (!table_.exists()) add_role(roles_.id, Role::id);
  add_role(roles_.payload, Role::payload);
  return core::ok();
}

void RowsPlan::add_role(const std::string& name, Role role) {
  if (!name.empty() && !future_.find_similar(name))
    add_column({.wanted = {.name = name, .type = Type::text}, .role = role});
}

void RowsPlan::add_column(Alteration::ColumnChange change) {
  loose_names_.insert(loose_name(change.wanted.name));
  future_.columns
      .push_back({.name = change.wanted.name, .index = columns_.size(), .is_created = change.role == Role::field});
  columns_.push_back({.change = std::move(change)});
  is_changed_ = true;
}

/// Null: the field needs a column.
const TargetColumn* RowsPlan::find_column(std::string_view field, const std::string& own_name) const {
  const auto loose = loose_name(field);
  if (renamed_fields_.contains(field)) return future_.find(own_name);
  if (distinct_names_.contains(loose)) return future_.find(own_name);
  if (own_name == field && !loose_names_.contains(loose)) return nullptr;
  return future_.column_of(field, true);
}

/// Two fields of one row match the column. If their names allow it, each gets its own when the plan starts again.
void RowsPlan::separate_fields(const PlannedColumn& column, std::string_view field,
                               std::span<const runtime::JsonMember> fields) {
  const bool is_ours = column.is_managed() || column.change.existing->is_created;
  if (is_ours && options_.is_sync && future_.fold) rename_twins(column.change.wanted.name, fields);
  const auto loose = loose_name(field);
  const auto needs_column = [&](const runtime::JsonMember& other) {
    return loose_name(other.name) == loose && !future_.find(own_name_of(other.name));
  };
  if (!is_ours || std::ranges::none_of(fields, needs_column)) return;
  distinct_names_.insert(loose);
  is_changed_ = true;
}

/// Of the fields that differ from the column only in case, one keeps it: that with its spelling, or else the first.
void RowsPlan::rename_twins(const std::string& column, Fields fields) {
  std::vector<std::string_view> twins;
  for (const auto& field : fields)
    if (future_.fold(own_name_of(field.name)) == future_.fold(column)) twins.push_back(field.name);
  if (twins.empty()) return;
  const auto owner = std::ranges::count(twins, column) > 0 ? std::string_view(column) : twins.front();
  for (const auto name : twins)
    if (name != owner) is_changed_ |= renamed_fields_.emplace(name).second;
}

std::string RowsPlan::own_name_of(std::string_view field) const {
  if (renamed_fields_.contains(field)) return shortened_column_name(field, field);
  return future_.name_for ? future_.name_for(field) : std::string(field);
}

Result<KnownField*> RowsPlan::planned_for(std::string_view field) {
  if (auto* found = by_field_.find(field)) return found;
  const auto name = own_name_of(field);
  const auto* column = find_column(field, name);
  if (!column) {
    FLEXI_TRY(store_.check_new_column(name, columns_.size()));
    add_column({.wanted = {.name = name}, .inferred = InferredColumn()});
    column = &future_.columns.back();
  }
  return &by_field_.add(field, {.column = &columns_[column->index]});
}

Result<void> RowsPlan::choose_key(std::span<const runtime::JsonMember> fields) {
  for (const auto& field : fields) {
    FLEXI_TRY(planned_for(field.name));
  }
  for (const auto& name : runtime::parse_list(options_.upsert)) {
    const auto* column = future_.column_of(name, false);
    if (!column) return core::invalid_argument(drivers::missing_upsert_field(name, {fields.begin(), fields.end()}));
    future_.key.push_back(column->name);
    columns_[column->index].is_key = true;
  }
  return core::ok();
}

/// Whether it has the fields and the input of the last row that was added, and only values of known forms.
bool RowsPlan::is_known_row(const rows::Row& input, std::span<const runtime::JsonMember> fields,
                            std::uint64_t names_version) const {
  if (names_version != watched_version_ || !fitter_.is_same_input(input)) return false;
  return std::ranges::all_of(watched_, [&](auto& watched) {
    return fitter_.is_current(*watched.second) && watched.second->takes(fields[watched.first], input.is_csv_row);
  });
}

Result<void> RowsPlan::add_row(const rows::Row& input, std::span<const runtime::JsonMember> fields) {
  if (!table_.exists() && by_field_.empty()) {
    FLEXI_TRY(choose_key(fields));
  }
  if (!fitter_.is_same_input(input)) {
    FLEXI_TRY(fitter_.begin_input(input));
  }
  by_field_.begin_row();
  ++row_;
  watched_.clear();
  for (const auto& field : fields) {
    FLEXI_TRY(auto* known, planned_for(field.name));
    if (known->column->last_row == row_) separate_fields(*known->column, field.name, fields);
    known->column->last_row = row_;
    watched_.emplace_back(watched_.size(), known);
    if (fitter_.is_current(*known) && known->takes(field, input.is_csv_row)) continue;
    FLEXI_TRY(fitter_.fit(*known, field, input.is_csv_row));
    is_changed_ |= known->column->has_changed();
  }
  std::erase_if(watched_,
                [this](auto& each) { return !each.second->needs_values() && fitter_.is_current(*each.second); });
  return core::ok();
}

}  // namespace flexi::tables
