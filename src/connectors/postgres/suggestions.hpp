// SPDX-License-Identifier: Apache-2.0
#pragma once

// drivers::suggestion() for names that a server does not have. Empty if it cannot be asked.

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "connectors/postgres/table.hpp"
#include "drivers/endpoint/suggestion.hpp"

namespace flexi::connectors::postgres {

inline constexpr std::chrono::milliseconds kSuggestionTimeout{1'000};

inline std::string suggest_among(pg::BlockingConnection& connection, const std::string& typed, const std::string& sql) {
  const auto rows = connection.ask(sql + " LIMIT 10000", {}, kSuggestionTimeout);
  std::set<std::string> names;
  for (int row = 0; rows && row < rows.value().size(); ++row) names.emplace(rows.value().text(row, 0));
  return drivers::suggestion(typed, std::move(names));
}

inline std::string suggest_table(pg::BlockingConnection& connection, const TableAddress& address) {
  auto typed = address.table;
  std::erase(typed, '"');
  const std::string tables =
      "FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace "
      "WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND nspname NOT IN ('pg_catalog', 'information_schema')";
  return suggest_among(connection, typed,
                       "SELECT relname::text " + tables +
                           " AND pg_table_is_visible(c.oid) UNION ALL SELECT nspname || '.' || relname " + tables);
}

/// Asks the server's maintenance database.
inline std::string suggest_database(std::map<std::string, std::string> keywords,
                                    const std::function<bool()>& interrupted) {
  const auto typed = keywords["dbname"];
  keywords["dbname"] = "postgres";
  keywords.erase("replication");
  std::string state;
  const auto connection = pg::BlockingConnection::open(std::move(keywords), 2 * kSuggestionTimeout, state, interrupted);
  return connection ? suggest_among(*connection.value(), typed,
                                    "SELECT datname::text FROM pg_database WHERE NOT datistemplate")
                    : "";
}

/// Adds the suggestion to Table::describe()'s error.
inline core::Error with_suggested_table(core::Error error, pg::BlockingConnection& connection,
                                        const TableAddress& address) {
  if (error.kind != core::ErrorKind::not_found) return error;
  return core::not_found(address.name + ": there is no such table" + suggest_table(connection, address) +
                         ". Check its name and its schema");
}

}  // namespace flexi::connectors::postgres
