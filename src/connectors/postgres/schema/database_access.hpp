// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "connectors/postgres/schema/session.hpp"

namespace flexi::connectors::postgres {

/// What roles may do besides using the objects that a move creates. Roles are quoted.
struct DatabaseAccess {
  /// How a privilege on an object of PostgreSQL or of an extension differs from the initial one.
  struct Change {
    std::string statement, reversal;
    std::string grantee, owner;
  };

  static core::Result<DatabaseAccess> read(SchemaSession& session);

  std::vector<Change> changes;  ///< revocations come first
  std::string login;            ///< our role
  /// The roles that the database names, as owners, grantees or in policies, and their members that can log in. None is
  /// a superuser.
  std::set<std::string> users;
  std::set<std::pair<std::string, std::string>> memberships;  ///< a user that can log in, and a role that it can act as
  std::set<std::pair<std::string, std::string>> privileges;   ///< PUBLIC or a user, and a privilege on the database
};

}  // namespace flexi::connectors::postgres
