// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "connectors/postgres/row_converter.hpp"
#include "connectors/postgres/rows/created_column.hpp"
#include "tables/parsed_schemas.hpp"

namespace flexi::connectors::postgres {

/// The columns that a table needs for some records.
/// Lifetime/threads: one thread; the arguments of the constructor outlive it, and the table's definition does not
/// change meanwhile
class ColumnPlan {
 public:
  struct Planned {
    std::string name;
    std::optional<CreatedType> stored{};  ///< none: it is new
    CreatedType wanted{};
    bool is_key = false, is_fixed = false;
  };
  /// The type that this server has for a column of a schema.
  using TypeLookup = std::function<core::Result<std::string>(const tables::Schema&, const tables::Column&)>;

  /// @param table without an oid if it does not exist @param room for new columns
  ColumnPlan(const Table& table, const WriteOptions& options, std::size_t room, TypeLookup lookup);

  /// @return invalid_argument if the record cannot be stored. After an error, the plan is as before, and takes no
  /// further records
  core::Result<void> add(const core::Outgoing& outgoing);
  /// The columns to add or to change, in the order of their fields.
  std::vector<Planned> changes() const;
  /// The names of the upsert key's columns, once a record is added.
  const std::vector<std::string>& key() const { return key_; }

 private:
  core::Result<void> add_fields(const core::Outgoing& outgoing);
  core::Result<void> find_key();
  core::Result<Planned*> planned_for(std::string_view field);
  core::Result<CreatedType> fit_declared(const Planned& column, const tables::Schema& schema,
                                         const tables::Column& declared) const;
  core::Result<CreatedType> fit_value(const Planned& column, const runtime::JsonMember& field, bool is_cell) const;

  const Table& table_;
  const WriteOptions& options_;
  std::size_t room_;
  const TypeLookup lookup_;
  std::vector<std::string> key_;
  std::deque<Planned> columns_;
  std::map<std::string, Planned*, std::less<>> by_field_;
  std::vector<std::pair<Planned*, CreatedType>> undo_;  ///< of the current record
  runtime::CellOptions cells_;
  runtime::JsonMembers parser_;
  tables::ParsedSchemas schemas_;
};

}  // namespace flexi::connectors::postgres
