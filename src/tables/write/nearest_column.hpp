// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "rows/inference.hpp"
#include "tables/structure/value_range.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::tables {

/// Whether a column of doubles holds this value of a source whose column has become one of integers.
bool holds_as_double(const NearestType& stored, const NearestType& wanted, const runtime::JsonMember& field);

/// Keeps the NearestType of a column for rows wide enough for one field.
/// Lifetime/threads: one value; the arguments of the constructor outlive it
class NearestColumn {
 public:
  /// @param engine TableStore::Traits::engine
  /// @param copied_types null: the store refuses each value that it cannot hold
  NearestColumn(Alteration::ColumnChange& change, std::string_view engine, const CopiedTypes* copied_types)
      : change_(change), engine_(engine), copied_types_(copied_types) {}

  /// First, if the field has a declared type. A column without a NearestType gets one.
  core::Result<void> follow(const Schema& source, const Column& declared);
  /// @return invalid_argument if the column would change the value
  core::Result<void> admit(const runtime::JsonMember& field, const rows::InferredValue& value);

  // Which further values of the field need admit(): those outside the range, or else those of new inferred types.
  ValueRange range() const;
  bool follows_values() const;

 private:
  Alteration::ColumnChange& change_;
  const std::string_view engine_;
  const CopiedTypes* const copied_types_;
  bool is_declared_ = false, is_enforced_ = false, is_double_for_integers_ = false;
};

}  // namespace flexi::tables
