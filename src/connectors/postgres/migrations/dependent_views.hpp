// SPDX-License-Identifier: Apache-2.0
#pragma once

// PostgreSQL refuses a new type for a column that a view reads.
//
// Invariant: a view returns in the same transaction, with its owner, options, rights and comments, or nothing changes.
// Invariant: nothing else is dropped, so no statement has CASCADE.
// Invariant: unless the user accepts it, a view returns only over a wider type of the same kind. Its stored definition
//   lacks the casts that the former type made needless, such as `day::date` of a date.

#include <span>
#include <string>
#include <vector>

#include "connectors/postgres/migrations/ddl_session.hpp"

namespace flexi::connectors::postgres {

/// The views that read some columns of a table, directly or through other views.
/// Lifetime/threads: one transaction; the session outlives it
class DependentViews {
 public:
  /// @param table as SQL
  DependentViews(DdlSession& session, std::string table, std::span<const std::string> columns)
      : session_(session), table_(std::move(table)), columns_(columns.begin(), columns.end()) {}

  /// Each follows those that it reads.
  core::Result<std::vector<std::string>> names();
  /// Those that the role may alter.
  core::Result<void> lock();
  /// Runs a statement that changes the columns' types. If there were views, the session gets a finding.
  /// @param types the new one of each column, as SQL
  /// @return as DdlSession::attempt(). A refusal that concerns the views names them, and what to run
  core::Result<std::string> attempt(const std::string& statement, std::span<const std::string> types);
  /// Of the last attempt().
  bool were_in_the_way() const { return were_in_the_way_; }
  /// Whether only `view-may-change` was in the way of the last attempt().
  bool need_consent() const { return need_consent_; }

 private:
  struct View {
    std::string name, keyword, owner;
    bool is_alterable = false;
    std::string creation;    ///< with its options and its owner
    std::string attributes;  ///< comments, defaults and labels
    std::string grants;      ///< give a view without any rights these
    std::string revocation;  ///< takes all rights away
  };

  core::Result<std::vector<View>> read();
  core::Result<void> lock_all(const std::vector<View>& views);
  /// Empty: there is none.
  core::Result<std::string> find_obstacle(const std::vector<View>& views, std::string& removal);
  /// The columns that would not just get wider, with their types. Empty: there are none.
  core::Result<std::string> find_other_kinds(std::span<const std::string> types);
  /// Puts empty columns of these types in the place of the real ones, which unlike a conversion rewrites no row.
  std::string stand_in_statements(std::span<const std::string> types) const;
  core::Result<std::string> recreate(const std::vector<View>& views, const std::string& statement);
  core::Result<std::string> restore_rights(const std::vector<View>& former);

  DdlSession& session_;
  const std::string table_;
  const std::vector<std::string> columns_;
  bool were_in_the_way_ = false, need_consent_ = false;
};

}  // namespace flexi::connectors::postgres
