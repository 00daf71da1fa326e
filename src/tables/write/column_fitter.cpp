// SPDX-License-Identifier: Apache-2.0
#include "tables/write/column_fitter.hpp"

#include <optional>
#include <utility>

#include "rows/engine.hpp"
#include "rows/stored_times.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/cell_values.hpp"
#include "tables/write/nearest_column.hpp"
#include "tables/write/source_type_change.hpp"
#include "tables/write/time_columns.hpp"

namespace flexi::tables {

using core::Result;

namespace {

/// Of a source whose types come from its values. Times have rules of their own, and an untyped column may be all NULL.
bool has_certain_type(const Schema& source, const Column& column) {
  if (rows::holds_dates(column.type) || rows::stored_times_of(source, column.name)) return false;
  return column.type != Type::other || !column.native_type.empty();
}

bool is_same_view(std::string_view first, std::string_view second) {
  return first.data() == second.data() && first.size() == second.size();
}

bool may_lose_times(const PlannedColumn& column, const Schema& source, std::string_view field) {
  const auto& nearest = column.change.nearest;
  return nearest && !column.is_key && rows::holds_dates(nearest->widest.family()) &&
         rows::stored_times_of(source, field) == rows::Kind::text;
}

}  // namespace

ColumnFitter::ColumnFitter(TableStore& store, const WriteOptions& options, core::Diagnostics diagnostics)
    : store_(store), traits_(store.traits()), options_(options), diagnostics_(std::move(diagnostics)),
      converter_(options.cells, options.empty) {}

bool ColumnFitter::is_same_input(const rows::Row& input) const {
  return input_ != 0 && is_same_view(input.schema, schema_) && input.cell_format == cell_format_;
}

Result<void> ColumnFitter::begin_input(const rows::Row& input) {
  if (input_ == 0 || input.schema != schema_ || input.cell_format != cell_format_) ++input_;
  schema_ = input.schema;
  cell_format_ = input.cell_format;
  return converter_.begin_row(input);
}

Result<void> ColumnFitter::fit(KnownField& known, const runtime::JsonMember& field, bool is_cell) {
  auto limit = is_current(known) ? known.limit : ValueLimit();
  FLEXI_TRY(fit_type(known, field, is_cell, limit));
  fit_binary_json(*known.column, field);
  known.limit = known.column->change.is_binary_json ? ValueLimit::binary_json() : limit;
  return core::ok();
}

Result<void> ColumnFitter::fit_type(KnownField& known, const runtime::JsonMember& field, bool is_cell,
                                    ValueLimit& limit) {
  auto& column = *known.column;
  auto& change = column.change;
  const auto* source = converter_.source();
  const auto* declared = source ? source->find(field.name, next_source_) : nullptr;
  if (!is_current(known)) apply_cast(column, field.name);
  if (change.is_cast) {
    known = {.column = &column, .input = input_, .version = column.version, .takes_any_value = true};
    return core::ok();
  }
  // NULL fits every type, and a data frame declares doubles or text for a column without values.
  if (declared && field.kind == runtime::JsonMember::Kind::null && change.existing && !column.is_undecided()) {
    if (!is_current(known)) known = {.column = &column, .input = input_, .version = column.version};
    return core::ok();
  }
  std::optional<Column> retyped;
  if (declared && rows::engine_named(source->engine).has_dynamic_types)
    declared = &retyped.emplace(with_time_type(column, *source, *declared));
  if (retyped && may_lose_times(column, *source, field.name)) return fit_odd_times(known, *retyped, field);
  const bool is_native = source && copied_types_ && source->engine == traits_.engine;
  const bool is_first_type = !std::exchange(column.has_met_schema, true);
  if (is_first_type && declared && column.fallback == Type::other &&
      (!retyped || has_certain_type(*source, *retyped))) {
    FLEXI_TRY(follow_type_change(column, *source, *declared, field));
  }
  if (declared) limit = limit_values(column, *declared, field);
  if (declared && column.fallback != Type::other)
    declared = &retyped.emplace(Column{.name = std::string(field.name), .type = column.fallback});
  if (change.nearest || (declared && column.is_undecided() && traits_.enforces_sizes && !is_native))
    return fit_nearest_type(known, declared, field, is_cell);
  return fit_other_type(known, declared, field, is_cell);
}

/// An inferred type, or one that is copied exactly.
Result<void> ColumnFitter::fit_other_type(KnownField& known, const Column* declared, const runtime::JsonMember& field,
                                          bool is_cell) {
  auto& column = *known.column;
  auto& change = column.change;
  const auto inferred_before = change.inferred;
  const auto copied_before = change.copied_type;
  const bool was_copied = column.is_copied;
  FLEXI_TRY(copied_types_ ? fit_copied_type(change, declared, field, is_cell) : fit_declared_type(column, declared));
  FLEXI_TRY(fit_value(column, field, is_cell));

  const bool is_settled =
      change.inferred == inferred_before && change.copied_type == copied_before && column.is_copied == was_copied;
  const bool follows_values =
      change.inferred ? change.inferred->type.type != Type::text && change.inferred->type.type != Type::json
                      : !change.copied_type.empty() && !declared;
  if (!is_settled) ++column.version;
  if (!is_current(known)) known = {.column = &column, .input = input_, .version = column.version};
  known.takes_any_value = !follows_values;
  if (!follows_values || !is_settled) return core::ok();
  if (change.inferred && column.plan.was_exception()) return core::ok();
  known.forms.add(field, is_cell, rows::infer_value(field, is_cell, converter_.cells()).type);
  return core::ok();
}

/// Gives the column its fallback if the value needs that.
/// @return the further values that leave it as it is
ValueLimit ColumnFitter::limit_values(PlannedColumn& column, const Column& declared,
                                      const runtime::JsonMember& field) const {
  if (!options_.is_sync || !column.is_managed() || column.fallback != Type::other) return {};
  const auto* existing = column.change.existing;
  if (existing && column.is_key) return {};
  if (existing && (!existing->has_decided_type() || column.change.has_only_nulls)) existing = nullptr;
  const bool may_round = options_.round && traits_.enforces_sizes;  // the others round only floats
  const ValueLimit limit(traits_, *converter_.source(), declared, existing, may_round);
  if (limit.contains(field) || converter_.cells().is_null(field.text)) return limit;
  column.unfit_value = field.text;
  column.fallback = limit.fallback();
  column.forget_type();
  return {};
}

void ColumnFitter::fit_binary_json(PlannedColumn& column, const runtime::JsonMember& field) const {
  if (!traits_.limits.has_binary_json) return;
  auto& change = column.change;
  const bool is_json = change.inferred ? change.inferred->type.type == Type::json
                                       : change.nearest && change.nearest->type.kind == rows::Kind::json;
  const bool is_new = !change.existing || !change.existing->has_decided_type();
  const bool may_be_binary = is_json && (change.is_binary_json || (is_new && options_.is_sync));
  if (may_be_binary && !ValueLimit::binary_json().contains(field)) column.needs_json_text = true;
  change.is_binary_json = may_be_binary && !column.needs_json_text;
}

/// Such a source knows a column's times only from the rows that it has read in this run, which may be NULL or odd. So
/// they choose the type of a new column, but only a date becomes another type later.
Column ColumnFitter::with_time_type(PlannedColumn& column, const Schema& source, Column declared) {
  const bool is_time = rows::holds_dates(declared.type) || rows::stored_times_of(source, declared.name);
  if (!is_time || traits_.storage.keeps_spelling) return declared;
  const auto* existing = column.change.existing;
  const bool has_type = existing && existing->has_decided_type();
  // The rules of a column may not tell one kind of time from another.
  auto current = has_type && !rows::holds_dates(existing->rules.type) ? existing->rules.type : Type::other;
  if (has_type && existing->nearest) current = existing->nearest->type.family();
  if (column.time_type != Type::other) current = column.time_type;
  if (current == Type::other) {
    TimeColumns(store_, options_, diagnostics_).retype(declared, source, has_type ? existing : nullptr);
    if (rows::holds_dates(declared.type)) column.time_type = declared.type;
  } else if (rows::holds_dates(current)) {
    const auto kind = rows::stored_times_of(source, declared.name);
    const auto seen = kind ? rows::DataType{.kind = *kind}.family() : declared.type;
    const bool gains_clock = current == Type::date && rows::holds_dates(seen) && seen != Type::date;
    declared.type = column.time_type = gains_clock ? Type::timestamp : current;
  } else if (rows::holds_dates(declared.type)) {
    declared.type = current;
  }
  return declared;
}

/// At the column's first value that has a declared type.
Result<void> ColumnFitter::follow_type_change(PlannedColumn& column, const Schema& source, const Column& declared,
                                              const runtime::JsonMember& field) {
  const SourceTypeChange type_change(store_, source, declared);
  FLEXI_TRY(column.is_key ? core::ok() : type_change.replace_if_empty(options_.table, column.change));
  if (!options_.replaces_values) return core::ok();
  if (!column.is_key && type_change.needs_interim_text(column.change)) {
    column.fallback = Type::text;
    column.forget_type();
    return core::ok();
  }
  FLEXI_TRY(column.has_met_schema, type_change.replace_if_conflicting(column.change, field));
  return core::ok();
}

/// The first value that is no time makes the column text, as it would have among the first rows.
Result<void> ColumnFitter::fit_odd_times(KnownField& known, Column declared, const runtime::JsonMember& field) {
  auto& column = *known.column;
  if (TimeColumns(store_, options_, diagnostics_).is_odd(field, column.change.existing)) {
    declared.type = column.time_type = Type::text;
    column.change.nearest.reset();
  }
  FLEXI_TRY(fit_nearest_type(known, &declared, field, false));
  known = {.column = &column};  // the next value needs a look too
  return core::ok();
}

void ColumnFitter::apply_cast(PlannedColumn& column, std::string_view field) {
  const auto* cast = casts_.find(converter_.source(), field);
  if (!cast || column.change.is_cast) return;
  if (column.is_undecided()) {
    column.change.set_cast(cast->type);
  } else if (column.change.existing && column.is_managed()) {
    casts_.note_late(*cast, column.change.existing->name);
  }
}

Result<void> ColumnFitter::fit_nearest_type(KnownField& known, const Column* declared, const runtime::JsonMember& field,
                                            bool is_cell) {
  auto& column = *known.column;
  const auto before = column.change.nearest;
  const auto value = rows::infer_value(field, is_cell, converter_.cells());
  NearestColumn nearest(column.change, traits_.engine, copied_types_);
  FLEXI_TRY(declared ? nearest.follow(*converter_.source(), *declared) : core::ok());
  FLEXI_TRY(nearest.admit(field, value));
  FLEXI_TRY(declared && !is_current(known) ? follow_native_type(column, *declared) : core::ok());

  const bool is_settled = column.change.nearest == before;
  if (!is_settled) ++column.version;
  if (!is_current(known)) known = {.column = &column, .input = input_, .version = column.version};
  known.range = nearest.range();
  known.takes_any_value = !known.range.is_limited() && !nearest.follows_values();
  if (is_settled) known.forms.add(field, is_cell, value.type);
  return core::ok();
}

Result<void> ColumnFitter::follow_native_type(PlannedColumn& column, const Column& declared) const {
  auto& change = column.change;
  const bool is_native = converter_.source()->engine == traits_.engine && !declared.native_type.empty();
  if (!is_native || !change.existing || !change.existing->nearest) return core::ok();
  FLEXI_TRY(const bool holds_it, store_.holds_native_type(options_.table, *change.existing, declared));
  if (holds_it) return core::ok();
  change.wanted = declared;
  change.wanted.name = change.existing->name;
  change.engine = traits_.engine;
  column.is_copied = true;
  return core::ok();
}

/// A declared type wins over inference, unless values have decided already.
Result<void> ColumnFitter::fit_declared_type(PlannedColumn& column, const Column* declared) const {
  auto& change = column.change;
  const bool follows = change.existing && change.existing->follows_schema;
  if (!declared || !(column.is_undecided() || follows || column.is_copied)) return core::ok();
  if (column.is_copied && declared->type != change.wanted.type)
    return core::invalid_argument("fields of two types match the column " + store_.quote(change.wanted.name));
  if (column.is_copied || (follows && declared->type == change.existing->rules.type)) return core::ok();
  const bool is_native = converter_.source()->engine == traits_.engine;
  if (follows && is_native && runtime::in_lower_case(declared->native_type) == change.existing->declared_type)
    return core::ok();
  // A key's new type matters, because it may spell the same key differently.
  const bool may_stay = follows && !column.is_key && !declared->is_array;
  if (may_stay && std::ranges::count(change.existing->also_holds, declared->type) > 0) return core::ok();
  auto wanted = *declared;
  wanted.name = change.wanted.name;
  change = {.existing = change.existing, .wanted = std::move(wanted), .engine = converter_.source()->engine};
  column.is_copied = true;
  return core::ok();
}

/// Likewise, where the copied type widens with the source's type, and for values without a declared one.
Result<void> ColumnFitter::fit_copied_type(Alteration::ColumnChange& change, const Column* declared,
                                           const runtime::JsonMember& field, bool is_cell) const {
  const bool is_undecided = change.inferred && change.inferred->type.type == Type::other;
  if (!is_undecided && change.copied_type.empty()) return core::ok();
  if (declared) {
    change.inferred.reset();
    return copied_types_->widen_for_column(change.copied_type, change.wanted.name, *converter_.source(), *declared);
  }
  if (is_undecided) return core::ok();
  const auto type = rows::infer_value(field, is_cell, converter_.cells()).type.type;
  if (type == Type::other) return core::ok();
  const auto fitted = copied_types_->widen_for_value(change.copied_type, type);
  if (fitted) return core::ok();
  return core::invalid_argument(runtime::cell_problem(change.wanted.name, field.text, fitted.error().message));
}

Result<void> ColumnFitter::fit_value(PlannedColumn& column, const runtime::JsonMember& field, bool is_cell) const {
  auto& inferred = column.change.inferred;
  if (!inferred || inferred->type.type == Type::text) return core::ok();
  const auto* existing = column.change.existing;
  const rows::FamilyRules rules{.storage = traits_.storage,
                                .is_key = column.is_key,
                                .takes_flag_numbers = true,
                                .joins_days_and_times = joins_days_and_times_,
                                .stored = existing && existing->inferred ? &*existing->inferred : nullptr,
                                .keeps_stored_values = !options_.replaces_values};
  column.plan.continue_from(*inferred);
  const auto value = column.plan.widen(field, is_cell, converter_.cells(), rules);
  inferred = column.plan.inferred();
  if (inferred->type.type != Type::other && (!value || value.value().type.type != Type::other))
    column.change.wanted.type = inferred->type.type;
  if (!value) return value.error();
  return core::ok();
}

}  // namespace flexi::tables
