// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drivers/postgres/blocking_connection.hpp"

namespace flexi::connectors::postgres {

namespace pg = drivers::postgres;

/// How a move between PostgreSQL databases deals with a kind of object.
enum class Handling {
  required,   ///< it is created and compared
  setting,    ///< likewise, but under the code `settings-differ`
  privilege,  ///< likewise, but under the code `grants-differ`
  optional,   ///< it is created, but changes no result by itself
  named,      ///< it reaches beyond the database, or may hold a secret
  compared,   ///< a part of a table, which the mirror creates
  none
};

/// Unlike a Grant, such an object can keep the mirror from writing a table, and is then dropped for a while.
inline constexpr std::string_view kOwnerRevocationKind = "revocations of owners' rights";

struct SchemaKind {
  std::string_view name;
  Handling handling = Handling::required;
  bool precedes_tables = false;
  bool acts_unasked = false;  ///< so it also matters if only the destination has it
  bool is_attribute = false;  ///< of the object that has the same id

  static SchemaKind of(std::string_view name);
};

/// A view, a trigger, a comment or any other part of a database's schema.
struct SchemaObject {
  std::string kind{};        ///< in the plural
  std::string name{};        ///< as comparable_name() gives it
  std::string definition{};  ///< a statement; empty: we cannot create it. Of a column, its type
  std::string state{};       ///< any statement that must follow, such as DISABLE TRIGGER
  std::string removal{};     ///< empty: it is never dropped by itself
  std::string id{};          ///< its catalog, oid and column, as "1259/16384/0"

  // DatabaseSchema::read() adds these.
  std::string quoted_definition{};  ///< with all names in quotes, if a newer version may take one for a keyword
  std::string keyword{}, schema{}, identity{};  ///< for SQL: "VIEW", "public", "public.totals"
  std::string owner{};                          ///< quoted; empty: it has none of its own
  std::string plain_name{};                     ///< of a table, its display_name(); of a column, its name
  std::string fingerprint{};                    ///< changes when somebody edits the object
  bool lends_rights = false;                    ///< its users act with its owner's rights
  bool is_populated = true;
  std::vector<std::string> roles{};       ///< those that its definition names
  const SchemaObject* subject = nullptr;  ///< what it belongs to, such as a trigger's table
  std::vector<const SchemaObject*> uses{}, dependents{};

  std::string key() const { return kind + ": " + name; }
  SchemaKind traits() const { return SchemaKind::of(kind); }
  const std::string& statement() const { return quoted_definition.empty() ? definition : quoted_definition; }
  std::string creation() const { return state.empty() ? statement() : statement() + "; " + state; }
};

/// Newer versions quote names such as `json`, which have become keywords.
std::string without_version_quotes(std::string sql);
/// Is the same in all versions, and whether or not `public` is in the search path.
std::string comparable_name(std::string_view name);

/// Those that users are told of as not copied, in an order in which they can usually be created.
/// Within a transaction whose search path is empty or `public`.
core::Result<std::vector<SchemaObject>> read_listed_objects(pg::BlockingConnection& connection);
/// Likewise the rest: types, tables, their parts, and comments.
core::Result<std::vector<SchemaObject>> read_further_objects(pg::BlockingConnection& connection);

}  // namespace flexi::connectors::postgres
