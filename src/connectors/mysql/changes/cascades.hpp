// SPDX-License-Identifier: Apache-2.0
#pragma once

// InnoDB does not log the rows that ON DELETE and ON UPDATE actions change. This finds the logged changes that can
// cause such actions.

#include <map>
#include <set>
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

class Cascades {
 public:
  using Dependents = std::map<std::string, CascadeCause>;

  /// Follows the foreign keys of a selected table, also into other tables and databases.
  core::Result<void> add(Server& server, const std::string& table);
  /// @param parent as Server::normal() gives it
  const Dependents& dependents(const binlog::TableName& parent) const;
  const std::map<binlog::TableName, Dependents>& by_parent() const { return by_parent_; }

 private:
  enum class Action { none, cascade, set };
  struct ForeignKey {
    std::set<std::string> columns;
    binlog::TableName parent;
    std::set<std::string> parent_columns;
    Action on_delete = Action::none, on_update = Action::none;
  };

  core::Result<std::vector<ForeignKey>> foreign_keys(Server& server, const binlog::TableName& table);
  /// @param cause the changes of `table` that matter; null: all
  core::Result<void> follow(Server& server, const std::string& dependent, const binlog::TableName& table,
                            const CascadeCause* cause);

  std::map<binlog::TableName, std::vector<ForeignKey>> foreign_keys_;
  std::map<binlog::TableName, Dependents> by_parent_;
};

}  // namespace flexi::connectors::mysql::changes
