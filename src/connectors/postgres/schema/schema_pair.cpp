// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/schema/schema_pair.hpp"

#include <algorithm>
#include <set>

#include "connectors/postgres/uncopied_objects.hpp"
#include "tables/structure/mirror_options.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

Result<DatabaseSchema> read_source_schema(const SchemaMoveOptions& options) {
  FLEXI_TRY(auto session, SchemaSession::open(options.source, options.is_cancelled));
  return DatabaseSchema::read(session);
}

const SchemaObject& outermost(const SchemaObject& object) {
  return object.subject ? outermost(*object.subject) : object;
}

}  // namespace

Result<SchemaPair> SchemaPair::open(const SchemaMoveOptions& options, Access access) {
  FLEXI_TRY(auto source, read_source_schema(options));
  FLEXI_TRY(auto session, SchemaSession::open(options.destination, options.is_cancelled));
  SchemaPair pair(options, std::move(session));
  pair.source = std::move(source);
  if (access == Access::write) {  // it takes turns with the migrations of mirrors
    FLEXI_TRY(pair.session.run("SELECT pg_advisory_xact_lock(hashtext('flexiconnect_tables'))"));
  }
  FLEXI_TRY(pair.reload());
  FLEXI_TRY(pair.roles, Roles::read(pair.session));
  FLEXI_TRY(pair.created, CreatedObjects::load(pair.session, pair.source.name));
  FLEXI_TRY(const auto entries, read_mirrored_tables(pair.session.connection()));
  for (const auto& entry : entries) pair.mirrored.emplace(tables::display_name(entry.schema, entry.table), entry);
  pair.find_excluded();
  pair.choose_successor();
  pair.resolve_public_owner();
  return pair;
}

Result<void> SchemaPair::reload() {
  FLEXI_TRY(destination, DatabaseSchema::read(session));
  std::erase_if(compared_, [](auto& entry) { return entry.second != Equivalence::equal; });
  return core::ok();
}

Result<void> SchemaPair::commit() {
  FLEXI_TRY(created.store(session));
  return session.commit();
}

const SchemaObject* SchemaPair::moved_table(const SchemaObject& object) const {
  if (object.kind == "tables" && options.tables.contains(object.plain_name)) return &object;
  return object.subject ? moved_table(*object.subject) : nullptr;
}

void SchemaPair::find_excluded() {
  for (const auto& wanted : source.objects)
    if (wanted.kind == "tables" && !moved_table(wanted) && !destination.find(wanted.key()))
      add_with_dependents(wanted, excluded_);
  // Without one of its policies or triggers, a selected table would behave differently.
  std::erase_if(excluded_, [this](auto* wanted) { return moved_table(*wanted); });
  for (const auto& wanted : source.objects) {
    const bool is_orphan = wanted.traits().is_attribute && !wanted.subject;
    if (is_orphan || (outermost(wanted).kind == "tables" && !moved_table(wanted))) excluded_.insert(&wanted);
  }
}

/// If one role owns all tables of the source, and cannot own them here, an ordinary role that does takes its place.
void SchemaPair::choose_successor() {
  std::set<std::string> owners;
  auto successor = roles.current();
  for (const auto& wanted : source.objects) {
    if (moved_table(wanted) != &wanted) continue;
    owners.insert(wanted.owner);
    const auto* present = destination.find(wanted.key());
    if (!present || has_adopted_tables_) continue;
    successor = present->owner;
    has_adopted_tables_ = is_adopted(*present);
  }
  if (owners.size() != 1) return;
  only_owner_ = *owners.begin();
  if (!roles.is_ordinary(successor)) return;
  const bool can_keep_owner = roles.is_usable(only_owner_) && !has_adopted_tables_ && successor == roles.current();
  if (!can_keep_owner) roles.set_successor(only_owner_, successor);
}

/// The built-in owner of `public` differs between versions, and is not copied. But the owner of the source's database
/// needs the schema itself if another role owns this database.
void SchemaPair::resolve_public_owner() {
  const auto wanted = std::ranges::find(source.objects, std::string(kPublicSchemaKey), &SchemaObject::key);
  if (wanted == source.objects.end()) return;
  if (wanted->owner == kDatabaseOwnerRole) {
    const auto role = roles.counterpart(source.owner);
    const bool is_handed_over = role != destination.owner && roles.is_usable(role);
    wanted->owner = is_handed_over ? source.owner : "";
  }
  if (source.superusers.contains(wanted->owner)) wanted->owner.clear();
}

bool SchemaPair::has_only_copies(const SchemaObject& present_schema) const {
  return std::ranges::all_of(destination.objects, [&](const SchemaObject& present) {
    if (present.schema != present_schema.identity || present.owner.empty() || source.find(present.key())) return true;
    if (present.kind == "tables") return !is_adopted(outermost(present));
    return is_ours(present) || is_mirrors(present);
  });
}

bool SchemaPair::is_moved(const SchemaObject& wanted) const {
  if (is_excluded(wanted)) return false;
  if (created.is_pending(wanted.key())) return true;
  if (!options.is_whole) return false;
  const auto handling = wanted.traits().handling;
  if (handling == Handling::setting) return !options.is_silenced("settings-differ"_code);
  if (handling == Handling::privilege) return !options.is_silenced("grants-differ"_code);
  return (handling == Handling::required || handling == Handling::optional) && !options.is_silenced("not-copied"_code);
}

bool SchemaPair::needs_its_owner(const SchemaObject& wanted) const {
  return wanted.lends_rights && !source.superusers.contains(wanted.owner);
}

std::string SchemaPair::obstacle(const SchemaObject& wanted) const {
  if (wanted.definition.empty()) return "these are never copied, so create them yourself";
  for (const auto& role : wanted.roles)
    if (!roles.exists(role)) return "the role " + role + " is missing";
  // A view reads with its owner's rights. Those of the owner of all tables are only exceeded by a superuser's.
  const bool is_restricted_view = wanted.keyword.ends_with("VIEW") && !source.superusers.contains(wanted.owner) &&
                                  (wanted.owner != only_owner_ || destination.superusers.contains(roles.current()));
  if (!(needs_its_owner(wanted) || is_restricted_view) || created.is_pending(wanted.key())) return {};
  const auto owner = roles.counterpart(wanted.owner);
  if (!roles.exists(owner)) return "the role " + owner + " is missing";
  if (destination.superusers.contains(owner)) return "their owner " + owner + " is a superuser only here";
  return roles.is_usable(owner) ? "" : roles.current() + " is no member of their owner " + owner;
}

bool SchemaPair::is_ours(const SchemaObject& present) const {
  const auto entry = created.entries.find(present.key());
  return !options.has_seals && entry != created.entries.end() && entry->second.fingerprint == present.fingerprint;
}

bool SchemaPair::is_adopted(const SchemaObject& table) const {
  const auto entry = mirrored.find(table.plain_name);
  return entry == mirrored.end() || tables::TableStyle::stored_in(entry->second).is_adopted;
}

bool SchemaPair::is_mirrors(const SchemaObject& present) const {
  if (present.kind == "tables") return moved_table(present) && !is_adopted(*moved_table(present));
  if (present.key() == kPublicSchemaKey)
    return !has_adopted_tables_ && !options.has_seals && roles.is_usable(present.owner) && has_only_copies(present);
  return !has_adopted_tables_ && (present.kind == "schemas" || present.kind == "sequences" || present.kind == "types");
}

bool SchemaPair::is_column_type(const SchemaObject& wanted) const {
  return wanted.kind == "types" && std::ranges::any_of(wanted.dependents, [this](auto* user) {
           return user->kind == "columns" ? moved_table(*user) != nullptr : is_column_type(*user);
         });
}

bool SchemaPair::has_same_column_types(const SchemaObject& wanted_table) const {
  return std::ranges::all_of(wanted_table.dependents, [this](auto* part) {
    const auto* present = part->kind == "columns" ? destination.find(part->key()) : nullptr;
    return !present || present->definition == part->definition;
  });
}

Result<Equivalence> SchemaPair::compare(const SchemaObject& wanted, const SchemaObject& present) {
  const std::pair texts(wanted.creation(), present.creation());
  if (texts.first == texts.second || is_column_type(wanted)) return Equivalence::equal;
  if (wanted.traits().handling == Handling::compared) {
    // A cast changes the expressions, and sequences are checked by their values.
    const auto is_counter = [](const std::string& sql) { return sql.contains(" DEFAULT nextval("); };
    if (is_counter(texts.first) && is_counter(texts.second)) return Equivalence::equal;
    if (wanted.subject && !has_same_column_types(*wanted.subject)) return Equivalence::equal;
  }
  if (!compared_.contains(texts)) {
    FLEXI_TRY(compared_[texts], compare_definitions(session, wanted, present));
  }
  return compared_.at(texts);
}

}  // namespace flexi::connectors::postgres
