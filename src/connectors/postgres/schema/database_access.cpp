// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/schema/database_access.hpp"

#include <fmt/format.h>

#include "connectors/postgres/schema/objects.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

// As in pg_dump, information_schema is left out, because its initial privileges are not recorded.
constexpr const char* kSelectChangedPrivileges = R"(
WITH acls(class, id, number, target, acl, kind, owner) AS (
  SELECT tableoid, oid, 0, CASE relkind WHEN 'S' THEN ' ON SEQUENCE ' ELSE ' ON TABLE ' END || oid::regclass, relacl,
         CASE relkind WHEN 'S' THEN 's' ELSE 'r' END, relowner FROM pg_class WHERE relacl IS NOT NULL UNION ALL
  SELECT c.tableoid, oid, attnum, format(' (%I) ON TABLE %s', attname, oid::regclass), attacl, 'c', relowner
  FROM pg_class c JOIN pg_attribute ON attrelid = oid WHERE attacl IS NOT NULL AND NOT attisdropped UNION ALL
  SELECT tableoid, oid, 0, ' ON SCHEMA ' || oid::regnamespace, nspacl, 'n', nspowner FROM pg_namespace
  WHERE nspacl IS NOT NULL AND nspname NOT IN ('public', 'information_schema') UNION ALL
  SELECT tableoid, oid, 0, ' ON ROUTINE ' || oid::regprocedure, proacl, 'f', proowner FROM pg_proc WHERE proacl IS NOT NULL UNION ALL
  SELECT tableoid, oid, 0, ' ON TYPE ' || oid::regtype, typacl, 'T', typowner FROM pg_type WHERE typacl IS NOT NULL UNION ALL
  SELECT tableoid, oid, 0, format(' ON LANGUAGE %I', lanname), lanacl, 'l', lanowner FROM pg_language WHERE lanacl IS NOT NULL UNION ALL
  SELECT tableoid, oid, 0, format(' ON FOREIGN DATA WRAPPER %I', fdwname), fdwacl, 'F', fdwowner FROM pg_foreign_data_wrapper WHERE fdwacl IS NOT NULL),
changed AS (
  SELECT target, owner, acl, coalesce(initprivs, acldefault(kind::"char", owner)) AS initial
  FROM acls LEFT JOIN pg_init_privs ON (classoid, objoid, objsubid) = (class, id, number)
  WHERE acl IS DISTINCT FROM initprivs AND strpos(target, ' information_schema.') = 0
  AND (id < 16384 OR (class, id) IN (SELECT classid, objid FROM pg_depend WHERE deptype = 'e')))
SELECT privilege_type || target, coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'), owner::regrole::text, is_granted, is_grantable
FROM changed, LATERAL (VALUES (true, acl, initial), (false, initial, acl)) sides(is_granted, own, other), LATERAL (
  SELECT privilege_type, grantee, is_grantable FROM aclexplode(own) EXCEPT SELECT privilege_type, grantee, is_grantable FROM aclexplode(other)) item
WHERE grantee <> owner ORDER BY is_granted, 1, 2)";

constexpr const char* kSelectUsers = R"(
WITH own AS (SELECT oid FROM pg_database WHERE datname = current_database()),
named(id) AS (
  SELECT refobjid FROM pg_shdepend, own WHERE refclassid = 'pg_authid'::regclass AND (dbid = own.oid OR (classid, objid) = ('pg_database'::regclass, own.oid))
  UNION SELECT oid FROM pg_roles WHERE rolname IN ('pg_read_all_data', 'pg_write_all_data')),
members(member, role) AS (
  SELECT oid, id FROM pg_roles, named WHERE rolcanlogin AND NOT rolsuper AND oid <> id AND (pg_has_role(oid, id, 'USAGE')
    OR pg_has_role(oid, id, CASE WHEN current_setting('server_version_num')::int >= 160000 THEN 'SET' ELSE 'MEMBER' END))),
users(name, login) AS (
  SELECT oid::regrole::text, rolname FROM pg_roles WHERE NOT rolsuper AND rolname !~ '^pg_' AND oid IN (TABLE named UNION SELECT member FROM members))
SELECT 'login', quote_ident(current_user), '' UNION ALL
SELECT 'user', name, '' FROM users UNION ALL
SELECT 'member', member::regrole::text, role::regrole::text FROM members UNION ALL
SELECT 'privilege', name, privilege FROM (TABLE users UNION ALL SELECT 'PUBLIC', 'public') u, unnest('{CONNECT,CREATE,TEMPORARY}'::text[]) privilege
WHERE has_database_privilege(login, current_database(), privilege))";

}  // namespace

Result<DatabaseAccess> DatabaseAccess::read(SchemaSession& session) {
  DatabaseAccess access;
  FLEXI_TRY(const auto changed, session.ask(kSelectChangedPrivileges));
  for (int row = 0; row < changed.size(); ++row) {
    const auto privilege = without_version_quotes(std::string(changed.text(row, 0)));
    const std::string grantee(changed.text(row, 1));
    Change change{.statement = fmt::format("GRANT {} TO {}{}", privilege, grantee,
                                           changed.integer(row, 4) != 0 ? " WITH GRANT OPTION" : ""),
                  .reversal = fmt::format("REVOKE {} FROM {}", privilege, grantee),
                  .grantee = grantee,
                  .owner = std::string(changed.text(row, 2))};
    if (changed.integer(row, 3) == 0) std::swap(change.statement, change.reversal);
    access.changes.push_back(std::move(change));
  }
  FLEXI_TRY(const auto rows, session.ask(kSelectUsers));
  for (int row = 0; row < rows.size(); ++row) {
    const auto kind = rows.text(row, 0), role = rows.text(row, 1);
    if (kind == "login") access.login = role;
    else if (kind == "user") access.users.emplace(role);
    else (kind == "member" ? access.memberships : access.privileges).emplace(role, rows.text(row, 2));
  }
  return access;
}

}  // namespace flexi::connectors::postgres
