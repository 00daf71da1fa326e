// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "tables/write/table_store.hpp"

namespace flexi::tables {

/// Type::other unless the column's type comes from a source's.
Type declared_family(TableStore& store, const Alteration::ColumnChange& change);

/// Replaces the type of a created column where widening it would not follow its source.
/// Lifetime/threads: one value; the arguments of the constructor outlive it
class SourceTypeChange {
 public:
  SourceTypeChange(TableStore& store, const Schema& source, const Column& declared)
      : store_(store), source_(source), declared_(declared) {}

  /// A data frame guesses the type of a column without values. So a stored column that holds only NULL takes the type
  /// of its first values.
  core::Result<void> replace_if_empty(const std::string& table, Alteration::ColumnChange& change) const;
  /// If all rows are written again: whether the stored values have no cast to the source's type, as from integer to
  /// uuid. The column is then text until recover_types(), because a database may commit its DDL before the new rows.
  bool needs_interim_text(const Alteration::ColumnChange& change) const;
  /// If all rows are written again, and no type covers both the column's and the source's, it takes the latter.
  /// @return false: it holds this value, but a later one needs another look
  core::Result<bool> replace_if_conflicting(Alteration::ColumnChange& change, const runtime::JsonMember& field) const;

 private:
  /// With the type that a new column would get.
  core::Result<Alteration::ColumnChange> with_new_type(Alteration::ColumnChange change) const;

  TableStore& store_;
  const Schema& source_;
  const Column& declared_;
};

}  // namespace flexi::tables
