// SPDX-License-Identifier: Apache-2.0
#pragma once

// InnoDB does not log the rows that ON DELETE and ON UPDATE actions change. This finds the logged changes that can
// cause such actions. MySQL 9.6 runs the actions outside InnoDB by default, and marks the events for which it did.

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "connectors/mysql/changes/server.hpp"

namespace flexi::connectors::mysql::changes {

/// The changes of one table that can reach another, through any number of foreign keys.
struct CascadeCause {
  bool on_delete = false;
  std::set<std::string> updated_columns{};
  friend bool operator==(const CascadeCause&, const CascadeCause&) = default;
};

/// A foreign key. Its column names are without case.
struct ActingKey {
  enum class Action { none, cascade, set };

  binlog::TableName table;
  std::vector<std::string> columns;
  binlog::TableName parent;
  std::vector<std::string> parent_columns;
  Action on_delete = Action::none, on_update = Action::none;
  bool has_generated_columns = false;  ///< of its table

  bool acts() const { return on_delete != Action::none || on_update != Action::none; }
  /// Checkpoints store it.
  std::string signature() const;
};

class Cascades {
 public:
  using Dependents = std::map<std::string, CascadeCause>;

  /// Follows the foreign keys of a selected table, also into other tables and databases.
  core::Result<void> add(Server& server, const std::string& table);
  /// @param parent as Server::normal() gives it
  const Dependents& dependents(const binlog::TableName& parent) const;
  const std::map<binlog::TableName, Dependents>& by_parent() const { return by_parent_; }
  /// The keys with an action that refer to a table.
  /// @param parent as Server::normal() gives it
  std::span<const ActingKey> keys_to(const binlog::TableName& parent) const;
  std::span<const ActingKey> keys_of(const binlog::TableName& table) const;

 private:
  using Action = ActingKey::Action;

  core::Result<std::vector<ActingKey>> foreign_keys(Server& server, const binlog::TableName& table);
  /// @param cause the changes of `table` that matter; null: all
  core::Result<void> follow(Server& server, const std::string& dependent, const binlog::TableName& table,
                            const CascadeCause* cause);

  std::map<binlog::TableName, std::vector<ActingKey>> foreign_keys_, keys_by_parent_;
  std::map<binlog::TableName, Dependents> by_parent_;
};

}  // namespace flexi::connectors::mysql::changes
