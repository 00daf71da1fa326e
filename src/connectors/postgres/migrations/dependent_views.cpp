// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/migrations/dependent_views.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "connectors/postgres/migrations/wider_type.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

// A definition is printed for the session's search path, and read again with it. With an empty one, USING and NULLIF
// would lose the operators of types such as citext.
constexpr const char* kWithDependentViews = R"(
WITH RECURSIVE tables(id) AS (SELECT $1::text::regclass::oid UNION SELECT inhrelid FROM pg_inherits JOIN tables ON inhparent = id),
uses(reader, used, number) AS (
  SELECT ev_class, refobjid, refobjsubid FROM pg_depend JOIN pg_rewrite r ON (classid, objid) = (r.tableoid, r.oid)
  WHERE refclassid = 'pg_class'::regclass AND ev_type = '1' AND ev_class <> refobjid AND ev_class >= 16384),
chains(id, depth) AS (
  SELECT reader, 1 FROM uses JOIN pg_attribute ON (attrelid, attnum) = (used, number) WHERE used IN (TABLE tables) AND attname = ANY ($2::text[])
  UNION SELECT reader, depth + 1 FROM chains JOIN uses ON used = id WHERE depth < 100),
views AS (
  SELECT c.*, depth, format('%s.%I', relnamespace::regnamespace, relname) AS name
  FROM pg_class c JOIN (SELECT id, max(depth) FROM chains GROUP BY id) found(id, depth) ON id = c.oid))";

// A right is granted again by its grantor. Those of a superuser count as the owner's.
constexpr const char* kSelectViewScripts = R"(,
columns AS (SELECT a.* FROM pg_attribute a JOIN views ON attrelid = views.oid WHERE attnum > 0),
rights AS (
  SELECT id, number, list, place, grantor, privilege_type, is_grantable, coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC') AS receiver
  FROM (SELECT oid, 0, '', coalesce(relacl, acldefault('r', relowner)) FROM views UNION ALL
        SELECT attrelid, attnum, format(' (%I)', attname), attacl FROM columns) acls(id, number, list, acl),
       aclexplode(acl) WITH ORDINALITY AS item(grantor, grantee, privilege_type, is_grantable, place))
SELECT name, CASE relkind WHEN 'm' THEN 'MATERIALIZED VIEW' ELSE 'VIEW' END, relowner::regrole::text, pg_has_role(relowner, 'USAGE'),
  concat('CREATE VIEW ', name, (SELECT ' (' || string_agg(quote_ident(attname), ', ' ORDER BY attnum) || ')' FROM columns WHERE attrelid = v.oid),
         ' WITH (' || nullif(array_to_string(reloptions, ', '), '') || ')', ' AS', pg_get_viewdef(oid), ' ALTER VIEW ', name, ' OWNER TO ', relowner::regrole),
  (SELECT string_agg(sql, '; ' ORDER BY sql) FROM (
     SELECT format('COMMENT ON %s IS %L', coalesce('COLUMN ' || name || '.' || quote_ident(attname), 'VIEW ' || name), description)
     FROM pg_description LEFT JOIN columns ON (attrelid, attnum) = (objoid, objsubid) WHERE classoid = 'pg_class'::regclass AND objoid = v.oid UNION ALL
     SELECT format('SECURITY LABEL FOR %I ON %s IS %L', provider, coalesce('COLUMN ' || name || '.' || quote_ident(attname), 'VIEW ' || name), label)
     FROM pg_seclabel LEFT JOIN columns ON (attrelid, attnum) = (objoid, objsubid) WHERE classoid = 'pg_class'::regclass AND objoid = v.oid UNION ALL
     SELECT format('COMMENT ON RULE "_RETURN" ON %s IS %L', name, description)
     FROM pg_rewrite r JOIN pg_description ON (classoid, objoid) = (r.tableoid, r.oid) WHERE ev_class = v.oid AND ev_type = '1' UNION ALL
     SELECT format('ALTER VIEW %s ALTER %I SET DEFAULT %s', name, attname, pg_get_expr(adbin, adrelid))
     FROM pg_attrdef JOIN columns ON (attrelid, attnum) = (adrelid, adnum) WHERE adrelid = v.oid) attributes(sql)),
  (SELECT string_agg(CASE WHEN grantor::regrole::text = quote_ident(current_user) OR grantor = relowner AND current_setting('is_superuser')::boolean THEN sql
                          ELSE format('SET LOCAL ROLE %s; %s; SELECT set_config(''role'', %L, true)', grantor::regrole, sql, current_setting('role')) END,
                     '; ' ORDER BY grantor <> relowner, number, place)
   FROM rights, concat('GRANT ', privilege_type, list, ' ON ', name, ' TO ', receiver, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END) sql WHERE id = v.oid),
  (SELECT 'REVOKE ALL ON ' || name || ' FROM ' || string_agg(DISTINCT receiver, ', ') FROM rights WHERE id = v.oid)
FROM views v ORDER BY depth, name)";

/// Dropping a view would take its triggers and rules along without an error.
constexpr const char* kSelectViewObstacles = R"(
SELECT DISTINCT type || ' ' || identity, CASE WHEN type IN ('function', 'procedure', 'trigger', 'rule', 'policy') THEN concat('DROP ', upper(type), ' ', identity, '; ') END
FROM views v JOIN pg_type t ON t.oid = reltype JOIN pg_depend ON deptype IN ('n', 'a') AND (
  refclassid = 'pg_class'::regclass AND refobjid = v.oid OR refclassid = 'pg_type'::regclass AND refobjid IN (t.oid, typarray)),
  pg_identify_object(classid, objid, objsubid)
WHERE relkind = 'v' AND NOT (classid = 'pg_class'::regclass AND objid IN (SELECT oid FROM views)) AND NOT EXISTS (
  SELECT FROM pg_rewrite r WHERE (r.tableoid, r.oid) = (classid, objid) AND ev_type = '1' AND ev_class IN (SELECT oid FROM views) UNION ALL
  SELECT FROM pg_attrdef d WHERE (d.tableoid, d.oid) = (classid, objid) AND adrelid IN (SELECT oid FROM views))
ORDER BY 1)";

constexpr const char* kSelectColumnTypes = R"(
SELECT format_type(atttypid, atttypmod) FROM unnest($2::text[]) WITH ORDINALITY chosen(name, place)
LEFT JOIN pg_attribute ON attrelid = $1::text::regclass AND attname = name ORDER BY place)";

void append_listed(std::string& list, const std::string& item, std::string_view separator = ", ") {
  if (!item.empty()) list.append(list.empty() ? "" : separator).append(item);
}

}  // namespace

Result<std::vector<DependentViews::View>> DependentViews::read() {
  FLEXI_TRY(const auto rows, session_.ask(std::string(kWithDependentViews) + kSelectViewScripts,
                                          {pg::text(table_), pg::text_array(columns_)}));
  std::vector<View> views;
  for (int row = 0; row < rows.size(); ++row) {
    const auto cell = [&](int column) { return std::string(rows.text(row, column)); };
    views.push_back({cell(0), cell(1), cell(2), rows.integer(row, 3) != 0, cell(4), cell(5), cell(6), cell(7)});
  }
  return views;
}

Result<std::vector<std::string>> DependentViews::names() {
  FLEXI_TRY(const auto views, read());
  std::vector<std::string> names;
  names.reserve(views.size());
  for (const auto& view : views) names.push_back(view.name);
  return names;
}

Result<void> DependentViews::lock() {
  FLEXI_TRY(const auto views, read());
  return lock_all(views);
}

/// In the order of a reader. LOCK would also lock every table that a view reads.
Result<void> DependentViews::lock_all(const std::vector<View>& views) {
  std::string sql;
  for (auto view = views.rbegin(); view != views.rend(); ++view)
    if (view->is_alterable)
      append_listed(sql, "ALTER " + view->keyword + " " + view->name + " OWNER TO " + view->owner, "; ");
  if (sql.empty()) return core::ok();
  FLEXI_TRY(session_.attempt(sql));
  return core::ok();
}

Result<std::string> DependentViews::attempt(const std::string& statement, std::span<const std::string> types) {
  were_in_the_way_ = need_consent_ = false;
  FLEXI_TRY(auto views, read());
  if (views.empty()) return session_.attempt(statement);
  FLEXI_TRY(lock_all(views));
  FLEXI_TRY(views, read());  // nobody can change them now

  std::string names, removal;
  for (const auto& view : views) append_listed(names, view.name);
  FLEXI_TRY(auto refusal, find_obstacle(views, removal));
  std::string other_kinds;
  if (refusal.empty() && !views.empty() && !session_.accepted.is_silenced("view-may-change"_code)) {
    FLEXI_TRY(other_kinds, find_other_kinds(types));
  }
  were_in_the_way_ = true;
  if (refusal.empty()) {
    // The trial tells whether the user's consent would help.
    const bool is_trial = !other_kinds.empty();
    FLEXI_TRY(session_.run("SAVEPOINT views"));
    FLEXI_TRY(refusal, recreate(views, is_trial ? stand_in_statements(types) : statement));
    FLEXI_TRY(refusal.empty() && !is_trial ? core::ok() : session_.run("ROLLBACK TO views"));
    FLEXI_TRY(session_.run("RELEASE views"));
    need_consent_ = is_trial && (refusal.empty() || !were_in_the_way_);
  }
  were_in_the_way_ = need_consent_ || (were_in_the_way_ && !refusal.empty());
  if (refusal.empty() && !need_consent_ && !views.empty())
    session_.findings.push_back({"views-recreated"_code,
                                 "a column of " + table_ +
                                     " has another type, so these views were recreated: " + names});
  if (!were_in_the_way_) return refusal;

  std::string columns;
  for (const auto& column : columns_) append_listed(columns, pg::quoted_name(column));
  for (auto view = views.rbegin(); view != views.rend(); ++view)
    removal += "DROP " + view->keyword + " " + view->name + "; ";
  removal.resize(removal.size() - 2);
  if (need_consent_)
    return fmt::format(
        "a column of {0} needs a type that is not just wider ({1}), so these views may give other results "
        "({2}): PostgreSQL has not kept their casts to the former type. If they had none, add --silence "
        "{3}. Otherwise run this, and create them from your own SQL once FlexiConnect has run: {4}",
        table_, other_kinds, names, "view-may-change"_code->name, removal);
  return "the column " + columns + " needs another type, but the views that read it (" + names +
         ") cannot be recreated, because " + refusal +
         ". Run this as their owner, and create them again once FlexiConnect has run: " + removal;
}

/// @param removal gets the statements that drop the other objects
Result<std::string> DependentViews::find_obstacle(const std::vector<View>& views, std::string& removal) {
  std::string reasons;
  for (const auto& view : views) {
    if (view.keyword != "VIEW") append_listed(reasons, view.name + " is materialized", ", and ");
    else if (!view.is_alterable)
      append_listed(reasons, view.name + " belongs to " + view.owner + ", of which this role is no member", ", and ");
  }
  FLEXI_TRY(const auto others, session_.ask(std::string(kWithDependentViews) + kSelectViewObstacles,
                                            {pg::text(table_), pg::text_array(columns_)}));
  for (int row = 0; row < others.size(); ++row) {
    append_listed(reasons, "the " + std::string(others.text(row, 0)) + " depends on them", ", and ");
    removal += others.text(row, 1);
  }
  return reasons;
}

std::string DependentViews::stand_in_statements(std::span<const std::string> types) const {
  std::string sql;
  for (std::size_t i = 0; i < columns_.size(); ++i)
    append_listed(sql,
                  fmt::format("ALTER TABLE {0} RENAME {1} TO flexiconnect_retyped_{2}; ALTER TABLE {0} ADD {1} {3}",
                              table_, pg::quoted_name(columns_[i]), i, types[i]),
                  "; ");
  return sql;
}

Result<std::string> DependentViews::find_other_kinds(std::span<const std::string> types) {
  const std::vector parameters{pg::text(table_), pg::text_array(columns_)};
  FLEXI_TRY(const auto former, session_.ask(kSelectColumnTypes, parameters));
  // A cast may spell a type in any way.
  FLEXI_TRY(session_.run("SAVEPOINT kinds"));
  FLEXI_TRY(const auto refusal, session_.attempt(stand_in_statements(types)));
  FLEXI_TRY(const auto spelled, session_.ask(kSelectColumnTypes, parameters));
  FLEXI_TRY(session_.run("ROLLBACK TO kinds"));
  FLEXI_TRY(session_.run("RELEASE kinds"));
  std::string changes;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    const auto before = former.text(static_cast<int>(i), 0);
    const auto after = refusal.empty() ? spelled.text(static_cast<int>(i), 0) : std::string_view(types[i]);
    if (is_wider_of_same_kind(before, after)) continue;
    FLEXI_TRY(const auto readers, DependentViews(session_, table_, {&columns_[i], 1}).names());
    if (readers.empty()) continue;
    append_listed(changes, fmt::format("{} from {} to {}", pg::quoted_name(columns_[i]), before, after));
  }
  return changes;
}

Result<std::string> DependentViews::recreate(const std::vector<View>& views, const std::string& statement) {
  std::string names;
  for (const auto& view : views) append_listed(names, view.name);
  FLEXI_TRY(auto refusal, views.empty() ? Result<std::string>(std::string()) : session_.attempt("DROP VIEW " + names));
  if (!refusal.empty()) return "they cannot be dropped (" + refusal + ")";
  FLEXI_TRY(refusal, session_.attempt(statement));
  if (!refusal.empty()) {
    were_in_the_way_ = false;
    return refusal;
  }
  for (const auto& view : views) {
    auto sql = view.creation;
    append_listed(sql, view.attributes, "; ");
    FLEXI_TRY(refusal, session_.attempt(sql));
    if (!refusal.empty()) return view.name + " is refused (" + refusal + ")";
  }
  return restore_rights(views);
}

/// A new view has the default privileges of the role that has created it.
Result<std::string> DependentViews::restore_rights(const std::vector<View>& former) {
  FLEXI_TRY(auto created, read());
  for (const auto& view : created) {
    const auto before = std::ranges::find(former, view.name, &View::name);
    if (before == former.end() || before->grants == view.grants) continue;
    auto sql = view.revocation;
    append_listed(sql, before->grants, "; ");
    FLEXI_TRY(const auto refusal, session_.attempt(sql));
    if (!refusal.empty()) return "the rights on " + view.name + " cannot be granted again (" + refusal + ")";
  }
  FLEXI_TRY(created, read());
  for (const auto& view : former) {
    const auto now = std::ranges::find(created, view.name, &View::name);
    if (now == created.end() || now->grants != view.grants || now->owner != view.owner)
      return view.name + " would get other rights";
  }
  return std::string();
}

}  // namespace flexi::connectors::postgres
