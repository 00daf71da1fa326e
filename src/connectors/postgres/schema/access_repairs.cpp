// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/schema/access_repairs.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace flexi::connectors::postgres {

using core::Result;

namespace {

using AccessRepairs = std::vector<AccessRepair>;

bool has_change(const DatabaseAccess& access, const DatabaseAccess::Change& change) {
  return std::ranges::contains(access.changes, change.statement, &DatabaseAccess::Change::statement);
}

/// Hosting providers grant such privileges to roles of their own, which only one side has.
void add_privilege_changes(const SchemaPair& pair, AccessRepairs& repairs) {
  for (const auto& change : pair.destination.access.changes) {
    if (has_change(pair.source.access, change)) continue;
    const bool is_ours = !pair.options.has_seals && pair.created.entries.contains(change.statement);
    if (is_ours || change.grantee == "PUBLIC") repairs.push_back({change.reversal, is_ours});
  }
  const bool is_superuser = pair.destination.superusers.contains(pair.roles.current());
  for (const auto& change : pair.source.access.changes) {
    if (has_change(pair.destination.access, change) || !pair.roles.exists(change.grantee)) continue;
    const bool is_owner = !pair.source.superusers.contains(change.owner) && pair.roles.is_usable(change.owner);
    repairs.push_back({change.statement, is_superuser || is_owner});
  }
}

/// A database that the user has closed to PUBLIC stays closed: it admits only the source's users.
Result<void> add_database_privileges(SchemaPair& pair, AccessRepairs& repairs) {
  const auto database = pg::quoted_name(pair.destination.name);
  const bool is_owner = pair.roles.is_usable(pair.destination.owner);
  const auto* schema = pair.destination.find(kPublicSchemaKey);
  for (const auto& held : pair.destination.access.privileges)
    if (held.first == "PUBLIC" && !pair.source.access.privileges.contains(held))
      repairs.push_back({fmt::format("REVOKE {} ON DATABASE {} FROM PUBLIC", held.second, database),
                         is_owner && schema != nullptr && pair.is_mirrors(*schema)});
  for (const auto& [user, privilege] : pair.source.access.privileges) {
    const auto role = pair.roles.counterpart(user);
    if (user == "PUBLIC" || !pair.roles.exists(role)) continue;
    FLEXI_TRY(const auto held,
              pair.session
                  .ask("SELECT WHERE has_database_privilege($1::text::regrole::oid, current_database(), $2::text)",
                       {pg::text(role), pg::text(privilege)}));
    if (held.size() == 0)
      repairs.push_back({fmt::format("GRANT {} ON DATABASE {} TO {}", privilege, database, role), is_owner});
  }
  return core::ok();
}

/// They apply to the whole server, so a move never changes them.
Result<void> add_memberships(SchemaPair& pair, AccessRepairs& repairs) {
  for (const auto& [member, role] : pair.source.access.memberships) {
    if (!pair.roles.exists(role) || pair.roles.counterpart(role) != role) continue;  // its objects have the findings
    if (!pair.roles.exists(member)) {
      if (member != pair.source.access.login)
        repairs.push_back({fmt::format("CREATE ROLE {} LOGIN IN ROLE {}", member, role)});
      continue;
    }
    FLEXI_TRY(const auto found,
              pair.session.ask("SELECT WHERE pg_has_role($1::text::regrole::oid, $2::text::regrole::oid, 'MEMBER')",
                               {pg::text(member), pg::text(role)}));
    if (found.size() == 0) repairs.push_back({fmt::format("GRANT {} TO {}", role, member)});
  }
  return core::ok();
}

}  // namespace

Result<std::vector<AccessRepair>> find_access_repairs(SchemaPair& pair) {
  AccessRepairs repairs;
  if (pair.options.is_silenced("access-differs"_code) || pair.options.is_silenced("grants-differ"_code)) return repairs;
  add_privilege_changes(pair, repairs);
  if (pair.options.is_staging) return repairs;  // other people use that database
  FLEXI_TRY(add_database_privileges(pair, repairs));
  FLEXI_TRY(add_memberships(pair, repairs));
  return repairs;
}

Result<void> repair_access(SchemaPair& pair) {
  // The second round admits those who had come in as PUBLIC.
  for (int round = 0; round < 2; ++round) {
    FLEXI_TRY(auto repairs, find_access_repairs(pair));
    std::erase_if(repairs, [](const auto& repair) { return !repair.is_automatic; });
    if (repairs.empty()) break;
    const auto before = pair.destination.access;
    for (const auto& repair : repairs) {
      FLEXI_TRY(pair.session.attempt(repair.statement));
    }
    FLEXI_TRY(pair.destination.access, DatabaseAccess::read(pair.session));
    for (const auto& change : before.changes)
      if (!has_change(pair.destination.access, change)) pair.created.entries.erase(change.statement);
    for (const auto& change : pair.destination.access.changes)
      if (!has_change(before, change)) pair.created.entries[change.statement] = {"granted"};
  }
  return core::ok();
}

}  // namespace flexi::connectors::postgres
