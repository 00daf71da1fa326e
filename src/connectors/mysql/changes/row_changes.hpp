// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "connectors/mysql/changes/logged_table.hpp"

namespace flexi::connectors::mysql::changes {

/// Turns committed table maps and row events into change events, and notices cascades.
class RowChanges {
 public:
  explicit RowChanges(Capture& capture) : capture_(capture) {}

  /// Pushes full batches, and skips the rows that the position includes.
  /// @param number of the event in its transaction
  core::Result<void> add(const binlog::Event& event, const Landmark& transaction, std::uint64_t number);
  /// Call it between statements, after a definition has changed.
  void forget_tables() { tables_.clear(); }
  /// Call it between transactions: a table gets a new id whenever the server opens it again.
  void limit_memory();

 private:
  struct MappedTable {
    std::string body{};
    binlog::TableName name{};
    binlog::TableMap map{};  ///< parsed on first use, because a table that is not selected may be unreadable
    std::optional<LoggedTable> logged{};
  };

  core::Result<bool> causes(const CascadeCause& cause, MappedTable& table, const binlog::Event& event);
  core::Result<void> parse_map(MappedTable& table) const;
  core::Result<void> add_rows(const LoggedTable& table, binlog::RowReader rows, char op, const Landmark& transaction,
                              std::uint64_t ordinal);

  Capture& capture_;
  std::map<std::uint64_t, MappedTable> tables_;
  binlog::RowImage before_image_, after_image_;
  LoggedTable::Row before_, after_;
  bool sends_cascades_ = false;  ///< for the current event
};

}  // namespace flexi::connectors::mysql::changes
