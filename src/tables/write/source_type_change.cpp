// SPDX-License-Identifier: Apache-2.0
#include "tables/write/source_type_change.hpp"

#include <utility>

#include "tables/write/nearest_column.hpp"
#include "tables/write/type_recovery.hpp"

namespace flexi::tables {

using core::Result;

namespace {

using ColumnChange = Alteration::ColumnChange;

/// Widening follows such a change, and alters the table less often.
bool are_related(Type first, Type second) { return first == second || rows::are_alike(first, second); }

bool is_number_or_flag(Type family) { return rows::holds_numbers(family) || family == Type::boolean; }

/// Text takes every value, and a number keeps the meaning of a flag.
bool is_other_kind(Type stored, Type wanted) {
  if (stored == Type::other || stored == Type::text || are_related(stored, wanted)) return false;
  return !is_number_or_flag(stored) || !is_number_or_flag(wanted);
}

Type family_of(const Column& declared) { return declared.is_array ? Type::json : declared.type; }

bool has_unrelated_type(const TargetColumn& stored, const ColumnChange& fresh, const Column& declared) {
  if (stored.nearest) return !are_related(stored.nearest->type.family(), fresh.nearest->type.family());
  const auto family = family_of(declared);
  if (stored.is_copied_text) return is_number_or_flag(family);
  return stored.copied_type != fresh.copied_type && !are_related(stored.rules.type, family);
}

}  // namespace

Type declared_family(TableStore& store, const ColumnChange& change) {
  if (change.nearest) return change.nearest->type.family();
  const auto* copied_types = store.copied_types();
  return copied_types && !change.copied_type.empty() ? copied_types->family_of(change.copied_type) : Type::other;
}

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

bool SourceTypeChange::needs_interim_text(const ColumnChange& change) const {
  const auto wanted = family_of(declared_);
  return is_recoverable(wanted) && is_other_kind(declared_family(store_, change), wanted);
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
  // For the sake of stored values, widening may keep a type that would change the new ones.
  const auto stored = declared_family(store_, change), wanted = family_of(declared_);
  const bool loses_zone = stored == Type::timestamptz && wanted != stored;
  const bool may_widen = !loses_zone && !is_other_kind(stored, wanted);
  if (may_widen && copied_types->widen_for_column(change.copied_type, change.wanted.name, source_, declared_))
    return true;
  FLEXI_TRY(change, with_new_type(change));
  return true;
}

}  // namespace flexi::tables
