// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "connectors/postgres/schema/database_access.hpp"
#include "connectors/postgres/schema/objects.hpp"
#include "connectors/postgres/schema/session.hpp"

namespace flexi::connectors::postgres {

/// The one object that a new database already has.
inline constexpr const char* kPublicSchemaKey = "schemas: public";
/// Its owner since version 15, which stands for the owner of the database.
inline constexpr const char* kDatabaseOwnerRole = "pg_database_owner";

/// One privilege of a role other than the owner. Roles are quoted.
struct Grant {
  const SchemaObject* subject = nullptr;  ///< null: it is a default privilege
  std::string privilege{};                ///< "SELECT (total) ON TABLE public.orders"
  std::string grantee{};
  bool is_grantable = false;
  std::string creator{}, schema{};  ///< of a default privilege
  bool is_withheld = false;         ///< it is a built-in default privilege that was revoked

  std::string statement() const;
  std::string reversal() const;
};

using ObjectList = std::vector<const SchemaObject*>;
using ObjectSet = std::set<const SchemaObject*>;

/// All objects of a database, which point to each other.
class DatabaseSchema {
 public:
  DatabaseSchema() = default;
  DatabaseSchema(DatabaseSchema&&) = default;
  DatabaseSchema& operator=(DatabaseSchema&&) = default;

  /// The session has the canonical settings.
  static core::Result<DatabaseSchema> read(SchemaSession& session);
  /// Null: there is none.
  const SchemaObject* find(const std::string& key) const;

  std::string name, search_path;
  std::string locale;  ///< with the encoding, as in "UTF8, en_US.UTF-8"
  std::string owner;   ///< quoted
  int version = 0;
  std::vector<SchemaObject> objects;
  std::vector<Grant> grants;
  DatabaseAccess access;
  std::set<std::string> superusers;

 private:
  core::Result<void> read_details(SchemaSession& session);
  core::Result<void> read_quoted_definitions(SchemaSession& session);
  core::Result<void> read_dependencies(SchemaSession& session);
  core::Result<void> read_grants(SchemaSession& session);
  core::Result<void> ignore_suspensions(SchemaSession& session);
  /// That of its relation, for a column that is no object.
  SchemaObject* with_id(const std::string& id) const;

  std::map<std::string, SchemaObject*> by_key_, by_id_;
};

/// Whether PostgreSQL refuses to drop the columns that it uses, or to change their types.
bool pins_columns(const SchemaObject& object);
/// Adds the object after those that it uses, unless they form a cycle.
void add_in_creation_order(const SchemaObject& object, ObjectSet& seen, ObjectList& ordered);
/// Adds the object, and all that depend on it directly or through others.
void add_with_dependents(const SchemaObject& object, ObjectSet& found);

}  // namespace flexi::connectors::postgres
