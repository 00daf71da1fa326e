// SPDX-License-Identifier: Apache-2.0
#pragma once

// How a mirror keeps foreign keys, triggers and rules from acting if its role may not set session_replication_role: as
// the owner of the tables, it drops the keys and disables the others.
//
// Invariant: the transaction that suspends or restores an object also writes or deletes its row.
// Invariant: objects are in place during a migration, so that they follow its renames and drops.
// Format: `flexiconnect_suspended`, beside the registry, has the object's `relation`, `kind` (CONSTRAINT, TRIGGER or
//   RULE) and `name`, and as `cause` the table that was written. A key also has its `comment`, `was_valid`, and its
//   `definition`, which is NULL while the key exists but is not validated.
// Recovery: the rows belong to tables, so any later mirror of those restores them.

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "connectors/postgres/migrations/ddl_session.hpp"

namespace flexi::connectors::postgres {

/// Lifetime/threads: one transaction
class Suspensions {
 public:
  /// @param registry from find_registry()
  Suspensions(DdlSession& session, std::string registry)
      : session_(session), registry_(std::move(registry)),
        table_(registry_.substr(0, registry_.rfind('.')) + ".flexiconnect_suspended") {}

  /// What would act on changes of this table, as far as the role could restore it.
  core::Result<void> suspend(std::int64_t table);
  /// Puts the objects of the action's tables back, if possible without reading any rows.
  core::Result<void> reinstate(const std::string& action);
  /// Also validates the keys, and warns of each that fails.
  /// @param dropped the MirroredTable::name of those that the source has dropped, whose keys need not hold
  core::Result<void> restore(const std::string& action, const std::set<std::string>& dropped = {});
  /// Their quoted names, by MirroredTable::name.
  core::Result<std::map<std::string, std::vector<std::string>>> dropped_keys();

 private:
  struct Entry;
  core::Result<bool> has_table();
  core::Result<std::vector<Entry>> select(const std::string& action);
  /// @return why the server has refused it; empty: it is in place
  core::Result<std::string> put_back(const Entry& entry);

  DdlSession& session_;
  const std::string registry_, table_;
};

}  // namespace flexi::connectors::postgres
