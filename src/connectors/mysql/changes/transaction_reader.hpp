// SPDX-License-Identifier: Apache-2.0
#pragma once

// The log also has rows that are rolled back later: those of prepared XA transactions, and some after a savepoint. Rows
// are therefore held until their commit. A large ordinary transaction is passed on in parts, and a large XA transaction
// is replaced by snapshots of its tables.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "connectors/mysql/changes/binlog/statement.hpp"
#include "connectors/mysql/changes/row_changes.hpp"

namespace flexi::connectors::mysql::changes {

/// Advances the position by the events of the log.
class TransactionReader {
 public:
  explicit TransactionReader(Capture& capture) : capture_(capture), rows_(capture) {}

  core::Result<void> handle(const binlog::Event& event);
  bool is_in_transaction() const { return is_open_; }
  /// Call it after snapshots.
  void forget_tables() { rows_.forget_tables(); }

 private:
  struct HeldEvent {
    binlog::Event event;  ///< whose body is the following
    std::string body;
    std::uint64_t number;
  };
  struct Writes {
    std::vector<HeldEvent> events{};
    std::size_t bytes = 0;
    std::map<std::string, std::size_t> savepoints{};  ///< the events before each
    std::set<binlog::TableName> tables{};             ///< an empty name stands for all
    std::string defect{};                             ///< why the events are not what was committed
  };

  core::Result<void> begin(const binlog::Event& event);
  core::Result<void> hold(const binlog::Event& event);
  core::Result<void> release();
  core::Result<void> handle_statement(const binlog::Event& event);
  void note_statement_write(const binlog::Event& event, const std::string& text);
  void roll_back_to(const std::string& savepoint);
  void prepare(const std::string& id);
  Writes take_prepared(const std::string& id);
  core::Result<void> commit();

  Capture& capture_;
  RowChanges rows_;
  Landmark transaction_;
  bool is_open_ = false, is_standalone_ = false, is_xa_ = false;
  std::uint64_t event_count_ = 0;
  Writes writes_;
  std::map<std::string, Writes> prepared_;
};

}  // namespace flexi::connectors::mysql::changes
