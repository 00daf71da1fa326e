// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/staged_key.hpp"

namespace flexi::tables {

namespace {

/// SQLite may hold a number there.
std::string as_text(const std::string& key) { return "replace(" + key + ", '.', '.')"; }

std::string plain_number(const std::string& key) {
  return "CASE WHEN " + key + " LIKE '%.0' AND " + key + " NOT LIKE '%.%.%' THEN replace(" + key + ", '.0', '') ELSE " +
         as_text(key) + " END";
}

std::string if_time(const std::string& key) { return "CASE WHEN " + key + " LIKE '____-__-_____:__%' THEN "; }

std::string plain_day(const std::string& key) {
  return if_time(key) + "substr(" + key + ", 1, 10) ELSE " + as_text(key) + " END";
}

/// Its digits without the zone and the trailing zeros, so that midnight is as empty as a day's clock.
std::string plain_clock(const std::string& key) {
  const auto rest = "replace(substr(" + key + ", 12, 40), '-', '+')";
  std::string zone_length = "CASE";
  for (const std::string zone : {"+__:__", "+____", "+__", "Z"})
    zone_length += " WHEN " + rest + " LIKE '__:__%" + zone + "' THEN " + std::to_string(zone.size());
  const auto clock = "substr(" + rest + ", 1, length(" + rest + ") - " + zone_length + " ELSE 0 END)";
  return if_time(key) + "rtrim(replace(replace(replace(" + clock + ", ':', ''), '.', ''), '0', ' ')) ELSE '' END";
}

/// Two times that differ only in their offsets are different keys, as when summer time ends.
std::string layouts_differ(const std::string& key) {
  const auto varies = [](const std::string& value) { return "min(" + value + ") < max(" + value + ")"; };
  return varies("length(" + key + ")") + " OR " + varies("substr(" + key + ", 11, 1)");
}

}  // namespace

Names StagedKey::text_columns() const {
  Names names;
  for (const auto& column : columns)
    if (column.is_text) names.push_back(column.name);
  return names;
}

/// It groups the keys, because not every database can join by an expression in linear time.
std::string StagedKey::respelled_keys(const KeySuspects& suspects) const {
  Names old_values, new_values, aliases, plain_values;
  std::string has_two_layouts;
  for (const auto& column : columns) {
    const auto alias = "k" + std::to_string(aliases.size());
    aliases.push_back(alias);
    old_values.push_back(column.old_value + " AS " + alias);
    new_values.push_back(column.new_value + " AS " + alias);
    if (!has_name(suspects.columns, column.name)) {
      plain_values.push_back(alias);
    } else if (suspects.kind == KeySuspects::Kind::numbers) {
      plain_values.push_back(plain_number(alias));
    } else if (suspects.kind == KeySuspects::Kind::uuids) {
      plain_values.push_back("lower(replace(" + alias + ", '-', ''))");
    } else {
      plain_values.push_back(plain_day(alias));
      plain_values.push_back(plain_clock(alias));
      has_two_layouts += (has_two_layouts.empty() ? "" : " OR ") + layouts_differ(alias);
    }
  }
  const auto both = "SELECT " + comma_separated(old_values) + ", 0 AS is_new FROM " + table +
                    " AS t UNION ALL SELECT " + comma_separated(new_values) + ", 1 AS is_new FROM " + staged + " AS s";
  const auto unmatched = "SELECT " + comma_separated(aliases) + ", min(is_new) AS side FROM (" + both +
                         ") AS b GROUP BY " + comma_separated(aliases) + " HAVING min(is_new) = max(is_new)";
  return "(SELECT 1 AS one FROM (" + unmatched + ") AS u GROUP BY " + comma_separated(plain_values) +
         " HAVING min(side) < max(side)" + (has_two_layouts.empty() ? "" : " AND (" + has_two_layouts + ")") + ") AS r";
}

}  // namespace flexi::tables
