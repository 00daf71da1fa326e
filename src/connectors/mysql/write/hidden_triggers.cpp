// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/hidden_triggers.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <utility>

namespace flexi::connectors::mysql {

using core::Result;

namespace {

Result<std::string> count_fired_triggers(WriteSession& session) {
  FLEXI_TRY(const auto rows, session.query("SHOW SESSION STATUS LIKE 'Executed_triggers'"));
  return rows.empty() ? std::string() : rows.front().at(1);
}

/// A grant's database has the wildcards of LIKE.
bool matches_granted_database(std::string_view granted, std::string_view database) {
  std::string pattern;
  for (std::size_t i = 0; i < granted.size(); ++i) {
    const bool is_escaped = i > 0 && granted[i - 1] == '\\';
    if (granted[i] == '%' && !is_escaped) pattern += '*';
    else if (granted[i] == '_' && !is_escaped) pattern += '?';
    else if (granted[i] != '\\') pattern.append(1, '\\').append(1, granted[i]);
  }
  return ::fnmatch(pattern.c_str(), std::string(database).c_str(), FNM_CASEFOLD) == 0;
}

}  // namespace

/// Source: MDEV-37474, which lists triggers to every user who may write their table.
bool mariadb_hides_triggers(unsigned long version) {
  constexpr unsigned long kFirstOfSeries[] = {10'11'16, 11'04'10, 11'08'06, 12'02'02}, kFirstOfAll = 12'03'01;
  const auto is_reached = [version](unsigned long first) { return version / 100 == first / 100 && version >= first; };
  return version < kFirstOfAll && std::ranges::none_of(kFirstOfSeries, is_reached);
}

bool grants_trigger(std::string_view grant, std::string_view database) {
  constexpr std::string_view kOn = " ON ";
  const auto on = grant.find(kOn);
  if (on == grant.npos || !grant.starts_with("GRANT ")) return false;
  if (!grant.starts_with("GRANT ALL ") && grant.find(" TRIGGER") > on) return false;
  const auto scope = grant.substr(on + kOn.size());
  if (scope.empty() || scope.starts_with('*')) return true;
  return matches_granted_database(scope.substr(1, scope.find(scope.front(), 1) - 1), database);
}

Result<void> HiddenTriggers::watch(WriteSession& session, const std::string& database,
                                   const core::Diagnostics& diagnostics) {
  fired_.reset();
  if (session.connection().is_mariadb()) {
    if (!mariadb_hides_triggers(session.connection().server_version())) return core::ok();
    FLEXI_TRY(fired_, count_fired_triggers(session));
    return core::ok();
  }
  if (has_read_grants_) return core::ok();
  FLEXI_TRY(const auto grants, session.query("SHOW GRANTS"));
  has_read_grants_ = true;
  if (std::ranges::none_of(grants, [&database](auto& row) { return grants_trigger(row[0], database); }))
    diagnostics.report("triggers-hidden"_code,
                       "the user cannot see triggers, which could repeat effects that arrive as changes",
                       "Grant it TRIGGER, or add ?triggers=all");
  return core::ok();
}

Result<void> HiddenTriggers::check(WriteSession& session) {
  if (!fired_) return core::ok();
  FLEXI_TRY(auto fired, count_fired_triggers(session));
  if (fired == *fired_) return core::ok();
  fired_ = std::move(fired);
  return core::conflict("a trigger that this user cannot see has fired, and could repeat effects that arrive as "
                        "changes, so the changes were rolled back. Drop the trigger (a user with the privilege TRIGGER "
                        "finds it with SHOW TRIGGERS), or add ?triggers=all");
}

}  // namespace flexi::connectors::mysql
