// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <utility>

#include "connectors/postgres/schema/created_objects.hpp"
#include "connectors/postgres/schema/database_schema.hpp"
#include "connectors/postgres/schema/equivalence.hpp"
#include "connectors/postgres/schema/roles.hpp"
#include "connectors/postgres/schema/schema_move.hpp"

namespace flexi::connectors::postgres {

/// Both schemas, and a transaction in the destination. Here and elsewhere, a `wanted` object is the source's, and a
/// `present` one the destination's.
class SchemaPair {
 public:
  enum class Access { read, write };
  static core::Result<SchemaPair> open(const SchemaMoveOptions& options, Access access);

  /// Reads the destination again, which invalidates its objects.
  core::Result<void> reload();
  core::Result<void> commit();

  /// The selected table to which an object of either side belongs. Null: there is none.
  const SchemaObject* moved_table(const SchemaObject& object) const;
  /// It belongs to a table that is not selected, or needs one that the destination lacks.
  bool is_excluded(const SchemaObject& wanted) const { return excluded_.contains(&wanted); }
  /// Whether the move creates it if it is missing.
  bool is_moved(const SchemaObject& wanted) const;
  /// Why it cannot be created, as far as that is known without trying.
  std::string obstacle(const SchemaObject& wanted) const;
  /// Whether another owner could give its users more rights.
  bool needs_its_owner(const SchemaObject& wanted) const;
  /// Whether we have created it, and may change it.
  bool is_ours(const SchemaObject& present) const;
  /// Whether it is a table, schema, sequence or type that the mirror has created. The schema `public` counts if we may
  /// alter it, and nothing of the user's relies on it.
  bool is_mirrors(const SchemaObject& present) const;
  /// Whether the mirror keeps this type, because a selected table uses it.
  bool is_column_type(const SchemaObject& wanted) const;
  core::Result<Equivalence> compare(const SchemaObject& wanted, const SchemaObject& present);

  const SchemaMoveOptions& options;
  SchemaSession session;
  DatabaseSchema source, destination;
  Roles roles;
  CreatedObjects created;
  std::map<std::string, rows::Schema> mirrored;  ///< the registry's definitions, by display_name()

 private:
  SchemaPair(const SchemaMoveOptions& chosen, SchemaSession opened) : options(chosen), session(std::move(opened)) {}
  bool is_adopted(const SchemaObject& table) const;
  bool has_same_column_types(const SchemaObject& wanted_table) const;
  void find_excluded();
  void choose_successor();
  void resolve_public_owner();
  bool has_only_copies(const SchemaObject& present_schema) const;

  ObjectSet excluded_;
  std::string only_owner_;  ///< of the source's selected tables; empty: they have several
  bool has_adopted_tables_ = false;
  std::map<std::pair<std::string, std::string>, Equivalence> compared_;
};

}  // namespace flexi::connectors::postgres
