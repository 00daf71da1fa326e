// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/postgres/table.hpp"
#include "core/destination.hpp"
#include "drivers/changes/event_format.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/json_members.hpp"
#include "tables/ownership.hpp"
#include "tables/values/converter.hpp"

namespace flexi::connectors::postgres {

struct WriteOptions {
  static constexpr std::string_view kDefaultId = "message_id", kNoId = "none";
  std::string id{kDefaultId}, payload = "payload", upsert{};
  std::string apply = "rows", document{}, triggers = "auto";
  bool envelope = true, round = false, create = false;
  drivers::changes::AppliedFormat events{};
  tables::ClearOptions clear{};
  runtime::CellOptions cells{};
  tables::EmptyOption empty{};
  TableAddress::Tls tls{};
  void describe(runtime::OptionVisitor& v);
};

/// The columns that have a role, as the options and the table's definition decide.
struct Target {
  const Column* id = nullptr;        ///< for message ids
  const Column* payload = nullptr;   ///< null: the message's fields go into their columns
  std::vector<const Column*> key{};  ///< of an upsert
  bool searches_ids = false;  ///< a trigger or rule may move rows to child tables, where no conflict reveals a known id

  /// Neither ids nor a key prevent duplicates.
  bool needs_cursor() const { return !id && key.empty(); }
  /// @return unavailable, with the remedy, if the table does not suit the options
  static core::Result<Target> of(const Table& table, const TableAddress& address, const WriteOptions& options);
};

/// A row in the input syntax of its columns. Cells of structured columns are JSON, and those of a bytea payload are
/// raw.
struct Row {
  std::vector<const Column*> columns;
  std::vector<std::optional<std::string_view>> cells;
  bool has_own_id = false;  ///< the id column's value is a field of the message
};

/// Lifetime/threads: one thread; the arguments of the constructor outlive it, and the table's definition does not
/// change meanwhile
class RowConverter {
 public:
  RowConverter(const Table& table, const Target& target, const WriteOptions& options)
      : table_(table), target_(target), options_(options) {}

  /// @return invalid_argument that names the column and the value; not_found for a field without a column
  core::Result<void> convert(const core::Outgoing& outgoing);
  /// Valid until the next call, and while the record is.
  const Row& row() const { return row_; }

 private:
  using Cell = std::optional<std::string_view>;
  bool is_row_of_table(const core::Outgoing& outgoing);
  Cell payload_cell(const core::Record& record);
  core::Result<void> add_fields(const core::Outgoing& outgoing);
  core::Result<void> match_columns(const std::vector<runtime::JsonMember>& fields);
  core::Result<Cell> cell_of(const runtime::JsonMember& field, const Column& column, const tables::ColumnRules& rules);
  core::Result<Cell> amount_of(std::string_view text);
  std::string_view keep_as_json(std::string_view text);

  const Table& table_;
  const Target& target_;
  const WriteOptions& options_;
  tables::Converter values_{options_.cells, options_.empty};
  runtime::JsonMembers parser_;
  std::vector<std::string> field_names_;          ///< of the last message whose fields all had a column
  std::vector<const Column*> field_columns_;      ///< one for each name; null: a later field has the same name
  std::vector<tables::ColumnRules> field_rules_;  ///< likewise
  Row row_;
};

}  // namespace flexi::connectors::postgres
