// SPDX-License-Identifier: Apache-2.0
#include "tables/write/source_type_change.hpp"

#include <utility>

#include "tables/write/nearest_column.hpp"

namespace flexi::tables {

using core::Result;

namespace {

using ColumnChange = Alteration::ColumnChange;

/// Widening follows such a change, and alters the table less often.
bool are_related(Type first, Type second) { return first == second || rows::are_alike(first, second); }

bool has_unrelated_type(const TargetColumn& stored, const ColumnChange& fresh, const Column& declared) {
  if (stored.nearest) return !are_related(stored.nearest->type.family(), fresh.nearest->type.family());
  const auto family = declared.is_array ? Type::json : declared.type;
  if (stored.is_copied_text) return rows::holds_numbers(family) || family == Type::boolean;
  return stored.copied_type != fresh.copied_type && !are_related(stored.rules.type, family);
}

}  // namespace

Result<ColumnChange> SourceTypeChange::with_new_type(ColumnChange change) const {
  auto* copied_types = store_.copied_types();
  if (change.nearest) {
    change.nearest.reset();
    FLEXI_TRY(NearestColumn(change, store_.traits().engine, copied_types).follow(source_, declared_));
  } else if (copied_types) {
    change.copied_type.clear();
    FLEXI_TRY(copied_types->widen_for_column(change.copied_type, change.wanted.name, source_, declared_));
  } else {
    change.inferred.emplace();  // undecided, so that it gets the declared type
  }
  return change;
}

Result<void> SourceTypeChange::replace_if_empty(const std::string& table, ColumnChange& change) const {
  const auto* stored = change.existing;
  if (!stored || !(stored->nearest || !stored->copied_type.empty() || stored->is_copied_text)) return core::ok();
  FLEXI_TRY(auto fresh, with_new_type(change));
  if (!has_unrelated_type(*stored, fresh, declared_)) return core::ok();
  FLEXI_TRY(const bool has_values, store_.has_values(table, stored->name));
  if (has_values) return core::ok();
  change = std::move(fresh);
  change.has_only_nulls = true;
  return core::ok();
}

Result<bool> SourceTypeChange::replace_if_conflicting(ColumnChange& change, const runtime::JsonMember& field) const {
  if (change.nearest) {
    FLEXI_TRY(auto fresh, with_new_type(change));
    if (holds_as_double(*change.nearest, *fresh.nearest, field)) return false;  // a later integer may be too large
    if (auto covering = *change.nearest; !covering.cover(*fresh.nearest)) change = std::move(fresh);
    return true;
  }
  auto* copied_types = store_.copied_types();
  if (!copied_types || change.copied_type.empty()) return true;
  if (copied_types->widen_for_column(change.copied_type, change.wanted.name, source_, declared_)) return true;
  FLEXI_TRY(change, with_new_type(change));
  return true;
}

}  // namespace flexi::tables
