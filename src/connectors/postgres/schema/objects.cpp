// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/schema/objects.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>

namespace flexi::connectors::postgres {

namespace {

constexpr std::chrono::minutes kObjectsTimeout{5};

constexpr SchemaKind kSpecialKinds[] = {
    {.name = "schemas", .handling = Handling::optional, .precedes_tables = true},
    {.name = "extensions", .precedes_tables = true},
    {.name = "collations", .precedes_tables = true},
    {.name = "types", .precedes_tables = true},
    {.name = "functions", .precedes_tables = true},
    {.name = "operators", .precedes_tables = true},
    {.name = "casts", .precedes_tables = true},
    {.name = "text search objects", .precedes_tables = true},
    {.name = "triggers", .acts_unasked = true},
    {.name = "rules", .acts_unasked = true},
    {.name = "row security policies", .acts_unasked = true},
    {.name = "row-level security", .acts_unasked = true, .is_attribute = true},
    {.name = "forced row-level security", .acts_unasked = true, .is_attribute = true},
    {.name = kOwnerRevocationKind, .handling = Handling::privilege, .acts_unasked = true, .is_attribute = true},
    {.name = "security labels", .is_attribute = true},
    {.name = "NOT NULL constraints of single partitions", .is_attribute = true},
    {.name = "defaults of domains", .is_attribute = true},
    {.name = "database settings", .handling = Handling::setting, .acts_unasked = true},
    {.name = "extended statistics", .handling = Handling::optional},
    {.name = "comments", .handling = Handling::optional, .is_attribute = true},
    {.name = "table options", .handling = Handling::optional, .is_attribute = true},
    {.name = "other database settings", .handling = Handling::named},
    {.name = "publications", .handling = Handling::named},
    {.name = "subscriptions", .handling = Handling::named},
    {.name = "foreign servers", .handling = Handling::named},
    {.name = "user mappings", .handling = Handling::named},
    {.name = "event triggers", .handling = Handling::named},
    {.name = "constraints", .handling = Handling::compared},
    {.name = "defaults", .handling = Handling::compared},
    {.name = "indexes", .handling = Handling::compared},
    {.name = "tables", .handling = Handling::none},
    {.name = "columns", .handling = Handling::none},
    {.name = "sequences", .handling = Handling::none},
    {.name = "grants", .handling = Handling::none, .is_attribute = true},
    {.name = "default privileges", .handling = Handling::none},
    {.name = "generated columns, except into PostgreSQL", .handling = Handling::none, .is_attribute = true}};

// Objects keep the order of their creation, but one that was replaced follows the newest object that it uses.
constexpr const char* kSelectListedObjects = R"(
WITH RECURSIVE relations AS (SELECT tableoid, oid::regclass::text AS name, * FROM pg_class WHERE oid >= 16384 AND relpersistence <> 't' AND relname !~ '^flexiconnect_'),
uses(dependent, used) AS (
  SELECT DISTINCT coalesce(ev_class, objid), coalesce(nullif(t.typrelid, 0), refobjid) FROM pg_depend
  LEFT JOIN pg_rewrite r ON (classid, objid) = (r.tableoid, r.oid) LEFT JOIN pg_type t ON (refclassid, refobjid) = (t.tableoid, t.oid)
  WHERE objid >= 16384 AND deptype = 'n' AND (classid = 'pg_proc'::regclass OR ev_type = '1' AND ev_class <> refobjid)),
chains(id, newest, depth) AS (
  SELECT dependent, used, 1 FROM uses WHERE used > dependent UNION
  SELECT dependent, newest, depth + 1 FROM chains JOIN uses ON used = id WHERE newest > dependent AND depth < 100),
delayed AS (SELECT DISTINCT ON (id) * FROM chains ORDER BY id, newest DESC, depth DESC),
acls(target, columns, acl, owner, class, id) AS (
  SELECT name, '', relacl, relowner, tableoid, oid FROM relations UNION ALL
  SELECT name, format(' (%I)', attname), attacl, relowner, c.tableoid, oid FROM relations c JOIN pg_attribute ON attrelid = oid WHERE attacl IS NOT NULL AND NOT attisdropped UNION ALL
  SELECT 'SCHEMA ' || oid::regnamespace, '', nspacl, nspowner, tableoid, oid FROM pg_namespace UNION ALL
  SELECT 'ROUTINE ' || oid::regprocedure, '', proacl, proowner, tableoid, oid FROM pg_proc WHERE oid >= 16384),
settings AS (
  SELECT name, concat(name, ' of ' || role) AS label, coalesce('ALTER ROLE ' || role || ' IN', 'ALTER') || ' DATABASE ' AS start,
    CASE WHEN name = 'search_path' THEN (SELECT coalesce(string_agg(quote_literal(coalesce(replace(part[1], '""', '"'), lower(part[2]))), ', '), quote_literal(''))
                                         FROM regexp_matches(value, '"((?:[^"]|"")*)["]|([^[:space:],"]+)', 'g') part)
         WHEN name IN ('TimeZone', 'DateStyle', 'IntervalStyle', 'timezone_abbreviations', 'default_text_search_config', 'default_transaction_isolation',
                       'bytea_output', 'extra_float_digits', 'lc_monetary', 'lc_numeric', 'lc_time', 'standard_conforming_strings', 'array_nulls',
                       'transform_null_equals', 'xmlbinary', 'xmloption') THEN quote_literal(value) END AS literal
  FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) entry,
    LATERAL (SELECT split_part(entry, '=', 1), substr(entry, strpos(entry, '=') + 1), nullif(setrole, 0)::regrole::text) s(name, value, role)
  WHERE datname = current_database()),
with_states(place, kind, name, sql, class, id, state, removal) AS (
  SELECT 1, 'functions', oid::regprocedure::text, CASE WHEN prokind <> 'a' THEN pg_get_functiondef(oid) ELSE (
           SELECT concat('CREATE OR REPLACE AGGREGATE ', pronamespace::regnamespace, '.', quote_ident(proname), '(', coalesce(nullif(pg_get_function_arguments(oid), ''), '*'), ') (SFUNC = ', aggtransfn, ', STYPE = ', aggtranstype::regtype,
                         ', FINALFUNC = ' || nullif(aggfinalfn, 0)::regproc, CASE WHEN aggfinalextra THEN ', FINALFUNC_EXTRA' END, ', INITCOND = ' || quote_literal(agginitval),
                         ', COMBINEFUNC = ' || nullif(aggcombinefn, 0)::regproc, CASE WHEN proparallel = 's' AND aggserialfn = 0 THEN ', PARALLEL = SAFE' END, ')')
           FROM pg_aggregate WHERE aggfnoid = oid AND aggkind = 'n' AND aggfinalmodify = 'r') END, tableoid, oid,
         CASE WHEN NOT has_function_privilege('public', oid, 'EXECUTE') THEN format('REVOKE ALL ON ROUTINE %s FROM PUBLIC', oid::regprocedure) END, NULL::text
  FROM pg_proc WHERE oid >= 16384 AND proname !~ '^flexiconnect_' AND pronamespace::regnamespace::text !~ '^pg_temp' UNION ALL
  SELECT 2, lower(keyword) || 's', t.name || ' on ' || c.name, sql, class, id, format('ALTER TABLE %s ', c.name) ||
         CASE enabled WHEN 'D' THEN 'DISABLE' WHEN 'A' THEN 'ENABLE ALWAYS' WHEN 'R' THEN 'ENABLE REPLICA' END || format(' %s %I', keyword, t.name), NULL
  FROM (SELECT 'TRIGGER', tgname, tgrelid, pg_get_triggerdef(oid), tgenabled, tableoid, oid FROM pg_trigger WHERE NOT tgisinternal UNION ALL
        SELECT 'RULE', rulename, ev_class, rtrim(pg_get_ruledef(oid), ';'), ev_enabled, tableoid, oid FROM pg_rewrite WHERE ev_type <> '1' AND oid >= 16384
  ) t(keyword, name, relation, sql, enabled, class, id) JOIN relations c ON c.oid = relation UNION ALL
  SELECT 2, kind, name, format('ALTER TABLE %s %s ROW LEVEL SECURITY', name, start), tableoid, oid, NULL, format('ALTER TABLE %s %s ROW LEVEL SECURITY', name, stop)
  FROM relations, LATERAL (VALUES ('row-level security', 'ENABLE', 'DISABLE', relrowsecurity),
                                  ('forced row-level security', 'FORCE', 'NO FORCE', relforcerowsecurity)) s(kind, start, stop, is_on) WHERE is_on UNION ALL
  SELECT 3, 'database settings', label, 'DO ' || quote_literal(format(block, start, ' SET ' || name || ' TO ' || literal)), 0::oid, 16384::oid,
         NULL, 'DO ' || quote_literal(format(block, start, ' RESET ' || name))
  FROM settings, concat('BEGIN EXECUTE %L || quote_ident(current_database()) || %L; END') block WHERE literal IS NOT NULL),
plain(place, kind, name, sql, class, id) AS (
  SELECT 0, 'extensions', extname::text, format('CREATE EXTENSION IF NOT EXISTS %I SCHEMA %s CASCADE', extname, extnamespace::regnamespace), tableoid, oid FROM pg_extension UNION ALL
  SELECT 0, 'schemas', nspname::text, format('CREATE SCHEMA IF NOT EXISTS %I', nspname), tableoid, oid FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'public' UNION ALL
  SELECT 1, CASE relkind WHEN 'v' THEN 'views' WHEN 'm' THEN 'materialized views' ELSE 'foreign tables' END, name,
         'CREATE ' || CASE relkind WHEN 'm' THEN 'MATERIALIZED ' ELSE '' END || 'VIEW ' || name || coalesce(' WITH (' || array_to_string(reloptions, ', ') || ')', '') || ' AS' || rtrim(pg_get_viewdef(oid), ';'), tableoid, oid
  FROM relations WHERE relkind IN ('v', 'm', 'f') UNION ALL
  SELECT 2, 'indexes of materialized views', i.name, pg_get_indexdef(i.oid), i.tableoid, i.oid
  FROM pg_index JOIN relations c ON c.oid = indrelid JOIN relations i ON i.oid = indexrelid WHERE c.relkind = 'm' UNION ALL
  SELECT 2, 'extended statistics', format('%s.%I', stxnamespace::regnamespace, stxname), pg_get_statisticsobjdef(oid), tableoid, oid FROM pg_statistic_ext UNION ALL
  SELECT 2, 'event triggers', evtname::text, NULL, tableoid, oid FROM pg_event_trigger UNION ALL
  SELECT 2, 'row security policies', polname || ' on ' || polrelid::regclass, concat(format('CREATE POLICY %I ON %s', polname, polrelid::regclass),
         CASE WHEN NOT polpermissive THEN ' AS RESTRICTIVE' END, ' FOR ', CASE polcmd WHEN 'r' THEN 'SELECT' WHEN 'a' THEN 'INSERT' WHEN 'w' THEN 'UPDATE' WHEN 'd' THEN 'DELETE' ELSE 'ALL' END,
         ' TO ' || (SELECT string_agg(role, ', ' ORDER BY role COLLATE "C") FROM unnest(nullif(polroles, '{0}')::regrole[]::text[]) role), ' USING (' || pg_get_expr(polqual, polrelid) || ')', ' WITH CHECK (' || pg_get_expr(polwithcheck, polrelid) || ')'), tableoid, oid FROM pg_policy UNION ALL
  SELECT 3, 'grants', target || columns || ' to ' || receiver, string_agg(concat('GRANT ', privilege_type, columns, ' ON ', target, ' TO ', receiver, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END), '; ' ORDER BY privilege_type), class, id
  FROM acls, aclexplode(acl), coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC') receiver WHERE grantee <> owner GROUP BY target, columns, receiver, class, id UNION ALL
  SELECT 3, 'default privileges', defaclrole::regrole::text, NULL, tableoid, oid FROM pg_default_acl UNION ALL
  SELECT 3, 'generated columns, except into PostgreSQL', name || '.' || attname, NULL, c.tableoid, c.oid
  FROM relations c JOIN pg_attribute ON attrelid = c.oid WHERE attgenerated <> '' AND NOT attisdropped AND NOT relispartition UNION ALL
  SELECT 0, 'collations', oid::regcollation::text, concat('CREATE COLLATION ', oid::regcollation, ' (', CASE collprovider
           WHEN 'c' THEN format('LC_COLLATE = %L, LC_CTYPE = %L', collcollate, collctype)
           ELSE format('PROVIDER = %s, LOCALE = %L', CASE collprovider WHEN 'i' THEN 'icu' ELSE 'builtin' END, coalesce(j ->> 'colllocale', j ->> 'colliculocale', j ->> 'collcollate')) END,
         ', RULES = ' || quote_literal(j ->> 'collicurules'), CASE WHEN NOT collisdeterministic THEN ', DETERMINISTIC = false' END, ')'), tableoid, oid
  FROM pg_collation c, to_jsonb(c) j WHERE oid >= 16384 AND collnamespace <> 'pg_catalog'::regnamespace UNION ALL
  SELECT 3, 'other database settings', label, NULL, 0::oid, 16384::oid FROM settings WHERE literal IS NULL UNION ALL
  SELECT 3, 'publications', pubname::text, NULL, 0::oid, oid FROM pg_publication WHERE pubname !~ '^flexiconnect_' UNION ALL
  SELECT 3, 'subscriptions', subname::text, NULL, 0::oid, 16384::oid FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database() UNION ALL
  SELECT 3, 'foreign servers', srvname::text, NULL, tableoid, oid FROM pg_foreign_server UNION ALL
  SELECT 3, 'user mappings', usename || ' on ' || srvname, NULL, 0::oid, umid FROM pg_user_mappings UNION ALL
  (SELECT 3, 'large objects', oid::text, NULL, 0::oid, 16384::oid FROM pg_largeobject_metadata ORDER BY pg_largeobject_metadata.oid LIMIT 1000) UNION ALL
  SELECT 3, 'indexes and constraints of single partitions', i.name, pg_get_indexdef(i.oid), i.tableoid, i.oid
  FROM pg_index JOIN relations c ON c.oid = indrelid JOIN relations i ON i.oid = indexrelid WHERE c.relispartition AND NOT i.relispartition UNION ALL
  SELECT 3, 'indexes and constraints of single partitions', name || '.' || conname, format('ALTER TABLE %s ADD CONSTRAINT %I %s', name, conname, pg_get_constraintdef(k.oid)), k.tableoid, k.oid
  FROM relations c JOIN pg_constraint k ON conrelid = c.oid WHERE relispartition AND coninhcount = 0 AND contype NOT IN ('n', 't'))
SELECT kind, name, sql, state, removal, concat(class, '/', id, '/0') FROM (TABLE with_states UNION ALL SELECT *, NULL, NULL FROM plain) o
LEFT JOIN delayed USING (id)
WHERE id >= 16384 AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = class AND objid = id AND objsubid = 0 AND deptype IN ('e', 'i', 'P')) ORDER BY place, coalesce(newest, id), depth NULLS FIRST, id, name)";

constexpr const char* kSelectFurtherObjects = R"(
WITH relations AS (
  SELECT tableoid, oid::regclass::text AS name, * FROM pg_class c WHERE oid >= 16384 AND relpersistence <> 't' AND relname !~ '^flexiconnect_'
  AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (c.tableoid, c.oid, 'e'))),
tables AS (SELECT * FROM relations WHERE relkind IN ('r', 'p')),
types AS (
  SELECT tableoid, oid::regtype::text AS name, * FROM pg_type t WHERE oid >= 16384 AND typnamespace::regnamespace::text !~ '^pg_temp'
  AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid) = (t.tableoid, t.oid) AND deptype IN ('e', 'i'))),
columns AS NOT MATERIALIZED (
  SELECT a.*, format_type(atttypid, atttypmod) || CASE WHEN attcollation <> typcollation THEN ' COLLATE ' || attcollation::regcollation ELSE '' END AS type
  FROM pg_attribute a JOIN pg_type t ON t.oid = atttypid WHERE attnum > 0 AND NOT attisdropped),
plain(kind, name, sql, class, id) AS (
  SELECT 'types', name, CASE typtype
    WHEN 'e' THEN (SELECT format('CREATE TYPE %s AS ENUM (%s)', name, string_agg(quote_literal(enumlabel), ', ' ORDER BY enumsortorder)) FROM pg_enum WHERE enumtypid = t.oid)
    WHEN 'd' THEN concat('CREATE DOMAIN ', name, ' AS ', format_type(typbasetype, typtypmod), ' COLLATE ' || nullif(nullif(typcollation, 0), 100)::regcollation, CASE WHEN typnotnull THEN ' NOT NULL' END)
    WHEN 'r' THEN (SELECT format('CREATE TYPE %s AS RANGE (SUBTYPE = %s%s)', name, rngsubtype::regtype, ', SUBTYPE_DIFF = ' || nullif(rngsubdiff, 0)::regproc) FROM pg_range WHERE rngtypid = t.oid AND rngcanonical = 0)
    WHEN 'c' THEN (SELECT format('CREATE TYPE %s AS (%s)', name, string_agg(quote_ident(attname) || ' ' || type, ', ' ORDER BY attnum)) FROM columns WHERE attrelid = typrelid) END,
    tableoid, oid FROM types t UNION ALL
  SELECT 'operators', oid::regoperator::text, concat('CREATE OPERATOR ', oprnamespace::regnamespace, '.', oprname, ' (FUNCTION = ', oprcode,
    ', LEFTARG = ' || nullif(oprleft, 0)::regtype, ', RIGHTARG = ' || nullif(oprright, 0)::regtype, ', COMMUTATOR = OPERATOR(' || nullif(oprcom, 0)::regoper || ')',
    ', NEGATOR = OPERATOR(' || nullif(oprnegate, 0)::regoper || ')', ', RESTRICT = ' || nullif(oprrest, 0)::regproc, ', JOIN = ' || nullif(oprjoin, 0)::regproc, ')'),
    tableoid, oid FROM pg_operator WHERE oprcode <> 0 UNION ALL
  SELECT 'operator classes', (pg_identify_object(tableoid, oid, 0)).identity, NULL, tableoid, oid FROM pg_opclass UNION ALL
  SELECT 'casts', name, concat('CREATE CAST (', name, ') ', CASE castmethod WHEN 'f' THEN 'WITH FUNCTION ' || castfunc::regprocedure WHEN 'i' THEN 'WITH INOUT' ELSE 'WITHOUT FUNCTION' END,
    CASE castcontext WHEN 'a' THEN ' AS ASSIGNMENT' WHEN 'i' THEN ' AS IMPLICIT' END), tableoid, oid FROM pg_cast, concat(castsource::regtype, ' AS ', casttarget::regtype) name UNION ALL
  SELECT 'text search objects', 'dictionary ' || oid::regdictionary, format('CREATE TEXT SEARCH DICTIONARY %s (TEMPLATE = %s%s)', oid::regdictionary,
    (pg_identify_object('pg_ts_template'::regclass, dicttemplate, 0)).identity, ', ' || dictinitoption), tableoid, oid FROM pg_ts_dict UNION ALL
  SELECT 'text search objects', 'configuration ' || oid::regconfig, format('CREATE TEXT SEARCH CONFIGURATION %s (PARSER = %s)%s', oid::regconfig,
    (pg_identify_object('pg_ts_parser'::regclass, cfgparser, 0)).identity, (
      SELECT string_agg(format('; ALTER TEXT SEARCH CONFIGURATION %s ADD MAPPING FOR %I WITH ', oid::regconfig, alias) || (
        SELECT string_agg(mapdict::regdictionary::text, ', ' ORDER BY mapseqno) FROM pg_ts_config_map WHERE (mapcfg, maptokentype) = (oid, tokid)), '' ORDER BY tokid)
      FROM ts_token_type(cfgparser))), tableoid, oid FROM pg_ts_config UNION ALL
  SELECT 'constraints of domains', name || '.' || conname, format('ALTER DOMAIN %s ADD CONSTRAINT %I %s', name, conname, pg_get_constraintdef(k.oid)), k.tableoid, k.oid
  FROM types t JOIN pg_constraint k ON contypid = t.oid AND contype = 'c' UNION ALL
  SELECT 'constraints', name || '.' || conname, format('ALTER TABLE %s ADD CONSTRAINT %I %s', name, conname, regexp_replace(pg_get_constraintdef(k.oid), ' NOT VALID$', '')), k.tableoid, k.oid
  FROM tables t JOIN pg_constraint k ON conrelid = t.oid WHERE NOT relispartition AND contype NOT IN ('n', 't') UNION ALL
  SELECT 'indexes', indexrelid::regclass::text, pg_get_indexdef(indexrelid), t.tableoid, indexrelid FROM tables t JOIN pg_index ON indrelid = t.oid WHERE NOT relispartition),
acls(class, id, keyword, name, acl, kind, owner, owner_column, id_type) AS (
  SELECT tableoid, oid, CASE relkind WHEN 'S' THEN 'SEQUENCE' ELSE 'TABLE' END, name, relacl, CASE relkind WHEN 'S' THEN 's' ELSE 'r' END, relowner, 'relowner', 'regclass' FROM relations UNION ALL
  SELECT tableoid, oid, 'TYPE', name, typacl, 'T', typowner, 'typowner', 'regtype' FROM types UNION ALL
  SELECT tableoid, oid, 'ROUTINE', oid::regprocedure::text, proacl, 'f', proowner, 'proowner', 'regprocedure' FROM pg_proc WHERE oid >= 16384 UNION ALL
  SELECT tableoid, oid, 'SCHEMA', oid::regnamespace::text, nspacl, 'n', nspowner, 'nspowner', 'regnamespace' FROM pg_namespace WHERE oid >= 16384),
revocations AS (
  SELECT class, id, privilege_type AS privilege, keyword || ' ' || name AS target,
    format('DECLARE holder text := (SELECT %s::regrole FROM %s WHERE oid = %L::%s); BEGIN ', owner_column, class::regclass, name, id_type) AS start,
    (SELECT string_agg(quote_ident(attname), ', ' ORDER BY attname) FROM pg_attribute, aclexplode(attacl) kept
     WHERE kind = 'r' AND attrelid = id AND NOT attisdropped AND (kept.grantee, kept.privilege_type) = (owner, usual.privilege_type)) AS kept_columns
  FROM acls, aclexplode(acldefault(kind::"char", owner)) usual WHERE acl IS NOT NULL AND grantee = owner
  AND NOT EXISTS (SELECT FROM aclexplode(acl) held WHERE (held.grantee, held.privilege_type) = (owner, usual.privilege_type))),
storage_words(letter, word) AS (VALUES ('p', 'PLAIN'), ('e', 'EXTERNAL'), ('m', 'MAIN'), ('x', 'EXTENDED')),
descriptions(kind, label, start, body, classoid, objoid, objsubid) AS (
  SELECT 'comments', '', 'COMMENT', description, classoid, objoid, objsubid FROM pg_description UNION ALL
  SELECT 'security labels', provider || ' on ', format('SECURITY LABEL FOR %I', provider), label, classoid, objoid, objsubid FROM pg_seclabel),
objects(kind, name, sql, class, id, number, removal) AS (
  SELECT *, 0, NULL::text FROM plain WHERE id >= 16384 AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid) = (class, id) AND deptype IN ('e', 'i', 'P')) UNION ALL
  SELECT 'schemas', 'public', NULL, tableoid, oid, 0, NULL FROM pg_namespace WHERE nspname = 'public' UNION ALL
  SELECT CASE relkind WHEN 'S' THEN 'sequences' ELSE 'tables' END, name, NULL, tableoid, oid, 0, NULL FROM relations WHERE relkind IN ('r', 'p', 'S') UNION ALL
  SELECT 'columns', name || '.' || quote_ident(attname), type, tableoid, oid, attnum, NULL FROM tables JOIN columns ON attrelid = oid UNION ALL
  SELECT CASE WHEN relkind = 'v' THEN 'defaults of views' WHEN relispartition AND NOT EXISTS (
           SELECT FROM pg_inherits JOIN pg_attribute p ON p.attrelid = inhparent JOIN pg_attrdef u ON (u.adrelid, u.adnum) = (p.attrelid, p.attnum)
           WHERE inhrelid = c.oid AND p.attname = a.attname AND pg_get_expr(u.adbin, u.adrelid) = pg_get_expr(d.adbin, d.adrelid))
         THEN 'defaults of single partitions' ELSE 'defaults' END, name || '.' || attname, start || 'SET DEFAULT ' || pg_get_expr(adbin, adrelid), d.tableoid, d.oid, 0, start || 'DROP DEFAULT'
  FROM relations c JOIN pg_attrdef d ON adrelid = c.oid JOIN pg_attribute a ON (attrelid, attnum) = (adrelid, adnum), format('ALTER TABLE %s ALTER %I ', name, attname) start WHERE attgenerated = '' UNION ALL
  SELECT 'NOT NULL constraints of single partitions', name || '.' || a.attname, start || 'SET NOT NULL', t.tableoid, t.oid, a.attnum, start || 'DROP NOT NULL'
  FROM tables t JOIN pg_inherits ON inhrelid = t.oid JOIN pg_attribute a ON a.attrelid = t.oid JOIN pg_attribute p ON (p.attrelid, p.attname) = (inhparent, a.attname),
    format('ALTER TABLE %s ALTER %I ', name, a.attname) start
  WHERE relispartition AND a.attnotnull AND NOT p.attnotnull AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = t.oid AND indisprimary AND a.attnum = ANY (indkey)) UNION ALL
  SELECT 'revocations of owners'' rights', privilege || ' ON ' || target,
    'DO ' || quote_literal(concat(start, 'EXECUTE ', quote_literal(format('REVOKE %s ON %s FROM ', privilege, target)), ' || holder; ',
      'EXECUTE ' || quote_literal('GRANT ' || privilege || ' (' || kept_columns || ') ON ' || target || ' TO ') || ' || holder; ', 'END')), class, id, 0,
    'DO ' || quote_literal(concat(start, 'EXECUTE ', quote_literal(format('GRANT %s ON %s TO ', privilege, target)), ' || holder; END')) FROM revocations UNION ALL
  SELECT 'defaults of domains', name, format('ALTER DOMAIN %s SET DEFAULT %s', name, pg_get_expr(typdefaultbin, 0)), tableoid, oid, 0, format('ALTER DOMAIN %s DROP DEFAULT', name)
  FROM types WHERE typdefaultbin IS NOT NULL UNION ALL
  SELECT 'table options', option_name || ' of ' || name, format('ALTER TABLE %s SET (%I = %L)', name, option_name, option_value), tableoid, oid, 0, format('ALTER TABLE %s RESET (%I)', name, option_name)
  FROM tables, pg_options_to_table(reloptions) UNION ALL
  SELECT 'table options', label || ' of ' || name, start || setting, t.tableoid, t.oid, 0, start || reset
  FROM tables t, format('ALTER TABLE %s ', name) start, LATERAL (
    SELECT 'replica identity', 'REPLICA IDENTITY ' || CASE relreplident WHEN 'f' THEN 'FULL' WHEN 'n' THEN 'NOTHING' END, 'REPLICA IDENTITY DEFAULT' WHERE relreplident IN ('f', 'n') UNION ALL
    SELECT 'replica identity', format('REPLICA IDENTITY USING INDEX %I', i.relname), 'REPLICA IDENTITY DEFAULT' FROM pg_index JOIN pg_class i ON i.oid = indexrelid WHERE indrelid = t.oid AND indisreplident UNION ALL
    SELECT 'clustering', format('CLUSTER ON %I', i.relname), 'SET WITHOUT CLUSTER' FROM pg_index JOIN pg_class i ON i.oid = indexrelid WHERE indrelid = t.oid AND indisclustered UNION ALL
    SELECT 'persistence', 'SET UNLOGGED', 'SET LOGGED' WHERE relpersistence = 'u' UNION ALL
    SELECT 'toast.' || option_name, format('SET (toast.%I = %L)', option_name, option_value), format('RESET (toast.%I)', option_name)
    FROM pg_class toast, pg_options_to_table(toast.reloptions) WHERE toast.oid = t.reltoastrelid) o(label, setting, reset) UNION ALL
  SELECT 'table options', label || ' of ' || name || '.' || attname, start || setting, t.tableoid, t.oid, attnum, start || reset
  FROM tables t JOIN pg_attribute a ON attrelid = t.oid AND attnum > 0 AND NOT attisdropped JOIN pg_type y ON y.oid = atttypid, format('ALTER TABLE ONLY %s ALTER %I ', name, attname) start, LATERAL (
    SELECT 'statistics', 'SET STATISTICS ' || attstattarget, 'SET STATISTICS -1' WHERE attstattarget >= 0 UNION ALL
    SELECT 'storage', 'SET STORAGE ' || own.word, 'SET STORAGE ' || usual.word FROM storage_words own, storage_words usual
    WHERE attstorage <> typstorage AND (own.letter, usual.letter) = (attstorage::text, typstorage::text) UNION ALL
    SELECT 'compression', 'SET COMPRESSION ' || method, 'SET COMPRESSION DEFAULT' FROM (VALUES ('p', 'pglz'), ('l', 'lz4')) methods(letter, method)
    WHERE attlen = -1 AND letter = to_jsonb(a) ->> 'attcompression' UNION ALL
    SELECT option_name, format('SET (%I = %L)', option_name, option_value), format('RESET (%I)', option_name) FROM pg_options_to_table(attoptions)) o(label, setting, reset) UNION ALL
  SELECT kind, label || target, format('%s ON %s IS %L', start, target, body), classoid, objoid, objsubid, format('%s ON %s IS NULL', start, target)
  FROM descriptions, pg_identify_object(classoid, objoid, objsubid),
    concat(regexp_replace(type, '^.* (column|constraint)$|^(statistics) object$', E'\\1\\2'), ' ', CASE type WHEN 'domain constraint' THEN replace(identity, ' on ', ' on domain ') ELSE identity END) target
  WHERE objoid >= 16384)
SELECT kind, name, sql, '', removal, concat_ws('/', class, id, number) FROM objects ORDER BY id, number, kind)";

core::Result<std::vector<SchemaObject>> read_objects(pg::BlockingConnection& connection, const char* query) {
  FLEXI_TRY(const auto rows, connection.ask(query, {}, kObjectsTimeout));
  std::vector<SchemaObject> objects;
  for (int row = 0; row < rows.size(); ++row) {
    const auto cell = [&](int column) { return std::string(rows.text(row, column)); };
    objects.push_back({cell(0), comparable_name(cell(1)), cell(2), cell(3), cell(4), cell(5)});
  }
  return objects;
}

}  // namespace

SchemaKind SchemaKind::of(std::string_view name) {
  const auto* special = std::ranges::find(kSpecialKinds, name, &SchemaKind::name);
  return special == std::end(kSpecialKinds) ? SchemaKind{name} : *special;
}

std::string without_version_quotes(std::string sql) {
  for (const std::string_view start : {"\"json", "\"merge_action"})
    for (auto at = sql.find(start); at != sql.npos; at = sql.find(start, at + 1)) {
      const auto end = sql.find_first_not_of("abcdefghijklmnopqrstuvwxyz_", at + 1);
      const bool is_whole_name =
          end != sql.npos && sql[end] == '"' && sql[end + 1] != '"' && (at == 0 || sql[at - 1] != '"');
      if (is_whole_name) sql.erase(end, 1).erase(at, 1);
    }
  return sql;
}

std::string comparable_name(std::string_view name) {
  constexpr std::string_view kPrefix = "public.", kSeparators = " (,";
  std::string plain;
  for (bool is_quoted = false; !name.empty(); name.remove_prefix(1)) {
    const bool starts_name = !is_quoted && (plain.empty() || kSeparators.find(plain.back()) != kSeparators.npos);
    if (starts_name && name.starts_with(kPrefix) && name != kPrefix) name.remove_prefix(kPrefix.size());
    if (name.front() == '"') is_quoted = !is_quoted;
    plain += name.front();
  }
  return without_version_quotes(plain);
}

core::Result<std::vector<SchemaObject>> read_listed_objects(pg::BlockingConnection& connection) {
  return read_objects(connection, kSelectListedObjects);
}

core::Result<std::vector<SchemaObject>> read_further_objects(pg::BlockingConnection& connection) {
  return read_objects(connection, kSelectFurtherObjects);
}

}  // namespace flexi::connectors::postgres
