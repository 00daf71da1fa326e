// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/schema/database_schema.hpp"

#include <algorithm>
#include <iterator>

#include "runtime/text/murmur.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr const char* kSelectDatabaseSettings = R"(
SELECT datname::text, (SELECT reset_val FROM pg_settings WHERE name = 'search_path'),
       concat_ws(', ', pg_encoding_to_char(encoding), coalesce(j ->> 'datlocale', j ->> 'daticulocale', datcollate), nullif(datctype, datcollate)),
       datdba::regrole::text
FROM pg_database d, to_jsonb(d) j WHERE datname = current_database())";

// A fingerprint is of the parsed form, which stays the same when the mirror renames a table or column.
constexpr const char* kSelectObjectDetails = R"(
SELECT key, CASE WHEN class = 'pg_proc'::regclass THEN 'ROUTINE' WHEN type = 'statistics object' THEN 'STATISTICS' ELSE upper(type) END, schema, identity,
  CASE WHEN number = 0 THEN coalesce(CASE WHEN relkind <> 'i' AND relkind <> 'I' THEN relowner END, proowner,
    (SELECT typowner FROM pg_type WHERE (tableoid, oid) = (class, id)), (SELECT collowner FROM pg_collation WHERE (tableoid, oid) = (class, id)),
    (SELECT nspowner FROM pg_namespace WHERE (tableoid, oid) = (class, id)),
    (SELECT stxowner FROM pg_statistic_ext WHERE (tableoid, oid) = (class, id)), (SELECT oprowner FROM pg_operator WHERE (tableoid, oid) = (class, id)),
    (SELECT cfgowner FROM pg_ts_config WHERE (tableoid, oid) = (class, id)), (SELECT dictowner FROM pg_ts_dict WHERE (tableoid, oid) = (class, id)))::regrole::text END,
  CASE number WHEN 0 THEN (SELECT concat(nullif(nspname, 'public') || '.', relname) FROM pg_namespace WHERE oid = relnamespace)
              ELSE (SELECT attname::text FROM pg_attribute WHERE (attrelid, attnum) = (id, number)) END,
  encode(sha256(textsend(coalesce((SELECT concat(ev_action, reloptions) FROM pg_rewrite WHERE ev_class = c.oid AND ev_type = '1'),
    (SELECT r::text FROM pg_policy r WHERE (tableoid, oid) = (class, id)),
    (SELECT (to_jsonb(t) - 'tgenabled')::text FROM pg_trigger t WHERE (tableoid, oid) = (class, id))))), 'hex'),
  prosecdef OR relkind IN ('v', 'm') AND EXISTS (SELECT FROM pg_class WHERE relrowsecurity), relispopulated IS NOT FALSE,
  (SELECT format('ALTER %s DROP CONSTRAINT %I', CASE conrelid WHEN 0 THEN 'DOMAIN ' || contypid::regtype ELSE 'TABLE ' || conrelid::regclass END, conname)
   FROM pg_constraint WHERE (tableoid, oid) = (class, id))
FROM (SELECT key, split_part(key, '/', 1)::oid, split_part(key, '/', 2)::oid, split_part(key, '/', 3)::int FROM unnest($1::text[]) key) o(key, class, id, number)
LEFT JOIN pg_class c ON (c.tableoid, c.oid) = (class, id) LEFT JOIN pg_proc p ON (p.tableoid, p.oid) = (class, id), pg_identify_object(class, id, number))";

constexpr const char* kSelectPolicyRoles = R"(
SELECT concat(tableoid, '/', oid, '/0'), role::regrole::text FROM pg_policy, unnest(polroles) role WHERE role <> 0)";

constexpr const char* kSelectDependencies = R"(
SELECT concat_ws('/', classid, objid, objsubid), concat_ws('/', refclassid, refobjid, refobjsubid), deptype IN ('i', 'e'),
       deptype IN ('a', 'i') AND refclassid IN ('pg_class'::regclass, 'pg_type'::regclass)
FROM pg_depend WHERE objid >= 16384 AND refobjid >= 16384 AND (classid, objid) <> (refclassid, refobjid))";

constexpr const char* kSelectGrants = R"(
WITH acls(class, id, target, acl, owner) AS (
  SELECT tableoid, oid, CASE relkind WHEN 'S' THEN ' ON SEQUENCE ' ELSE ' ON TABLE ' END || oid::regclass, relacl, relowner FROM pg_class WHERE oid >= 16384 UNION ALL
  SELECT c.tableoid, oid, format(' (%I) ON TABLE %s', attname, oid::regclass), attacl, relowner FROM pg_class c JOIN pg_attribute ON attrelid = oid WHERE attacl IS NOT NULL AND NOT attisdropped UNION ALL
  SELECT tableoid, oid, ' ON SCHEMA ' || oid::regnamespace, nspacl, nspowner FROM pg_namespace UNION ALL
  SELECT tableoid, oid, ' ON ROUTINE ' || oid::regprocedure, coalesce(proacl, acldefault('f', proowner)), proowner FROM pg_proc WHERE oid >= 16384 UNION ALL
  SELECT tableoid, oid, ' ON TYPE ' || oid::regtype, coalesce(typacl, acldefault('T', typowner)), typowner FROM pg_type WHERE oid >= 16384),
defaults AS (
  SELECT *, ' ON ' || CASE defaclobjtype WHEN 'r' THEN 'TABLES' WHEN 'S' THEN 'SEQUENCES' WHEN 'f' THEN 'FUNCTIONS' WHEN 'T' THEN 'TYPES' WHEN 'n' THEN 'SCHEMAS' ELSE 'LARGE OBJECTS' END AS target,
         defaclnamespace = 0 AND defaclobjtype IN ('f', 'T') AS is_public FROM pg_default_acl)
SELECT key, privilege, coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'), bool_or(is_grantable), creator::regrole::text, nullif(home, 0)::regnamespace::text, is_withheld FROM (
  SELECT concat(class, '/', id, '/0'), privilege_type || target, grantee, is_grantable, NULL::oid, 0::oid, false FROM acls, aclexplode(acl)
  WHERE grantee <> owner UNION ALL
  SELECT '', privilege_type || target, grantee, is_grantable, defaclrole, defaclnamespace, false FROM defaults, aclexplode(defaclacl)
  WHERE grantee <> defaclrole AND NOT (grantee = 0 AND is_public) UNION ALL
  SELECT '', 'ALL' || target, 0::oid, false, defaclrole, defaclnamespace, true FROM defaults WHERE is_public AND NOT EXISTS (SELECT FROM aclexplode(defaclacl) WHERE grantee = 0)
) g(key, privilege, grantee, is_grantable, creator, home, is_withheld) GROUP BY 1, 2, 3, 5, 6, 7)";

constexpr const char* kSelectReadableSuspensions = R"(
SELECT oid::regclass::text FROM pg_class WHERE relname = 'flexiconnect_suspended'
AND has_table_privilege(oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE'))";

std::string privilege_statement(const Grant& grant, bool gives) {
  std::string sql;
  if (!grant.creator.empty()) sql = "ALTER DEFAULT PRIVILEGES FOR ROLE " + grant.creator + " ";
  if (!grant.schema.empty()) sql += "IN SCHEMA " + grant.schema + " ";
  if (!gives) return sql + "REVOKE " + grant.privilege + " FROM " + grant.grantee;
  return sql + "GRANT " + grant.privilege + " TO " + grant.grantee + (grant.is_grantable ? " WITH GRANT OPTION" : "");
}

std::string id_without_column(const std::string& id) { return id.substr(0, id.rfind('/')) + "/0"; }

void link_objects(SchemaObject& dependent, SchemaObject& used) {
  if (&dependent == &used || std::ranges::count(dependent.uses, &used) > 0) return;
  dependent.uses.push_back(&used);
  used.dependents.push_back(&dependent);
}

}  // namespace

std::string Grant::statement() const { return privilege_statement(*this, !is_withheld); }
std::string Grant::reversal() const { return privilege_statement(*this, is_withheld); }

Result<DatabaseSchema> DatabaseSchema::read(SchemaSession& session) {
  DatabaseSchema schema;
  FLEXI_TRY(const auto database, session.ask(kSelectDatabaseSettings));
  schema.name = database.text(0, 0);
  schema.search_path = database.text(0, 1);
  schema.locale = database.text(0, 2);
  schema.owner = database.text(0, 3);
  schema.version = session.connection().major_version();
  FLEXI_TRY(const auto superusers, session.texts("SELECT oid::regrole::text FROM pg_roles WHERE rolsuper"));
  schema.superusers = {superusers.begin(), superusers.end()};
  FLEXI_TRY(schema.objects, read_listed_objects(session.connection()));
  FLEXI_TRY(auto further, read_further_objects(session.connection()));
  std::ranges::move(further, std::back_inserter(schema.objects));
  for (auto& object : schema.objects) {
    object.fingerprint = std::to_string(runtime::murmur64(object.definition));
    schema.by_key_[object.key()] = &object;
    if (!object.traits().is_attribute && !object.id.starts_with("0/")) schema.by_id_[object.id] = &object;
  }
  FLEXI_TRY(schema.read_details(session));
  FLEXI_TRY(schema.read_quoted_definitions(session));
  FLEXI_TRY(schema.read_dependencies(session));
  FLEXI_TRY(schema.read_grants(session));
  FLEXI_TRY(schema.access, DatabaseAccess::read(session));
  FLEXI_TRY(schema.ignore_suspensions(session));
  return schema;
}

const SchemaObject* DatabaseSchema::find(const std::string& key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : found->second;
}

SchemaObject* DatabaseSchema::with_id(const std::string& id) const {
  auto found = by_id_.find(id);
  if (found == by_id_.end()) found = by_id_.find(id_without_column(id));
  return found == by_id_.end() ? nullptr : found->second;
}

Result<void> DatabaseSchema::read_details(SchemaSession& session) {
  std::vector<std::string> ids;
  for (const auto& [id, object] : by_id_) ids.push_back(id);
  FLEXI_TRY(const auto rows, session.ask(kSelectObjectDetails, {pg::text_array(ids)}));
  for (int row = 0; row < rows.size(); ++row) {
    auto& object = *by_id_.at(std::string(rows.text(row, 0)));
    object.keyword = rows.text(row, 1);
    object.schema = rows.text(row, 2);
    object.identity = rows.text(row, 3);
    object.owner = rows.text(row, 4);
    object.plain_name = rows.text(row, 5);
    if (!rows.is_null(row, 6)) object.fingerprint = rows.text(row, 6);
    object.lends_rights = rows.integer(row, 7) != 0;
    object.is_populated = rows.integer(row, 8) != 0;
    if (!rows.is_null(row, 9)) object.removal = rows.text(row, 9);
    const bool may_hold_rows = object.traits().handling == Handling::none || object.kind == "extensions";
    if (object.removal.empty() && !may_hold_rows) object.removal = "DROP " + object.keyword + " " + object.identity;
  }
  FLEXI_TRY(const auto roles, session.ask(kSelectPolicyRoles));
  for (int row = 0; row < roles.size(); ++row)
    if (auto* policy = with_id(std::string(roles.text(row, 0)))) policy->roles.emplace_back(roles.text(row, 1));
  return core::ok();
}

Result<void> DatabaseSchema::read_quoted_definitions(SchemaSession& session) {
  constexpr int kFirstVersionWithTheseKeywords = 17;
  const auto may_have_keyword = [](const SchemaObject& object) {
    const auto has = [&object](const char* word) { return object.definition.contains(word); };
    return object.traits().handling == Handling::required && (has("json") || has("system_user") || has("merge_action"));
  };
  if (version >= kFirstVersionWithTheseKeywords || std::ranges::none_of(objects, may_have_keyword)) return core::ok();
  FLEXI_TRY(session.run("SET LOCAL quote_all_identifiers = on"));
  FLEXI_TRY(const auto quoted, read_listed_objects(session.connection()));
  for (const auto& twin : quoted) {
    auto* object = with_id(twin.id);
    if (object && object->kind == twin.kind && may_have_keyword(*object)) object->quoted_definition = twin.definition;
  }
  return session.run("SET LOCAL quote_all_identifiers = off");
}

Result<void> DatabaseSchema::read_dependencies(SchemaSession& session) {
  FLEXI_TRY(const auto rows, session.ask(kSelectDependencies));
  std::map<std::string, std::string> wholes;  // of internal parts, such as a view's rule and row type
  for (int row = 0; row < rows.size(); ++row)
    if (rows.integer(row, 2) != 0) wholes.emplace(rows.text(row, 0), rows.text(row, 1));
  const auto resolve = [&](std::string id) {
    while (!with_id(id) && wholes.contains(id_without_column(id))) id = wholes.at(id_without_column(id));
    return with_id(id);
  };
  for (int row = 0; row < rows.size(); ++row) {
    auto* dependent = resolve(std::string(rows.text(row, 0)));
    auto* used = resolve(std::string(rows.text(row, 1)));
    if (!dependent || !used || dependent == used) continue;
    link_objects(*dependent, *used);
    if (rows.integer(row, 3) == 0 || dependent->id != rows.text(row, 0)) continue;
    dependent->subject = with_id(id_without_column(used->id));
    if (dependent->kind == "sequences") dependent->owner.clear();  // it follows its table
  }
  for (auto& object : objects) {
    if (!object.traits().is_attribute && object.kind != "columns") continue;
    auto* subject = with_id(id_without_column(object.id));
    object.subject = subject;
    if (subject) link_objects(object, *subject);
  }
  return core::ok();
}

Result<void> DatabaseSchema::read_grants(SchemaSession& session) {
  FLEXI_TRY(const auto rows, session.ask(kSelectGrants));
  for (int row = 0; row < rows.size(); ++row) {
    const auto cell = [&](int column) { return std::string(rows.text(row, column)); };
    const Grant grant{with_id(cell(0)), without_version_quotes(cell(1)), cell(2), rows.integer(row, 3) != 0, cell(4),
                      cell(5),          rows.integer(row, 6) != 0};
    if (grant.subject || !grant.creator.empty()) grants.push_back(grant);
  }
  return core::ok();
}

/// A trigger that a mirror has turned off counts as enabled.
Result<void> DatabaseSchema::ignore_suspensions(SchemaSession& session) {
  FLEXI_TRY(const auto lists, session.texts(kSelectReadableSuspensions));
  for (const auto& list : lists) {
    FLEXI_TRY(const auto keys,
              session.texts("SELECT format('%ss: %s on %s', lower(kind), name, relation) FROM " + list));
    for (const auto& key : keys)
      if (const auto found = by_key_.find(comparable_name(key)); found != by_key_.end()) found->second->state.clear();
  }
  return core::ok();
}

bool pins_columns(const SchemaObject& object) {
  const auto& keyword = object.keyword;
  return keyword.ends_with("VIEW") || keyword == "RULE" || keyword == "POLICY" || keyword == "TRIGGER" ||
         keyword == "ROUTINE";
}

void add_in_creation_order(const SchemaObject& object, ObjectSet& seen, ObjectList& ordered) {
  if (!seen.insert(&object).second) return;
  for (const auto* used : object.uses) add_in_creation_order(*used, seen, ordered);
  ordered.push_back(&object);
}

void add_with_dependents(const SchemaObject& object, ObjectSet& found) {
  if (!found.insert(&object).second) return;
  for (const auto* dependent : object.dependents) add_with_dependents(*dependent, found);
}

}  // namespace flexi::connectors::postgres
