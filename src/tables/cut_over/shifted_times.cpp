// SPDX-License-Identifier: Apache-2.0
#include "tables/cut_over/shifted_times.hpp"

#include <string>
#include <vector>

#include "tables/structure/structure.hpp"

namespace flexi::tables {

namespace {

constexpr const char* kZonePlaceholder = "Area/City";

/// An abbreviation such as CET says nothing about daylight saving time.
bool identifies_zone(const std::string& name) {
  const bool is_offset = name.size() == 6 && (name[0] == '+' || name[0] == '-') && name[3] == ':';
  return is_offset || name.contains('/');
}

/// The mirror's names.
std::vector<std::string> columns_that_drop_zones(const Schema& source, const Schema& mirror) {
  std::vector<std::string> names;
  for (const auto& column : source.columns) {
    const auto* own = column.type == Type::timestamptz ? find_in_any_case(mirror, column.name) : nullptr;
    if (own && own->type == Type::timestamp && !own->is_array && own->generated.empty()) names.push_back(own->name);
  }
  return names;
}

std::string shifted_times_remedy(const std::string& zone, const std::string& statements) {
  std::string remedy =
      "If the application uses UTC in its sessions, add --silence times-shifted. Otherwise add it too, "
      "and convert the times once, after the cut-over and before the application starts";
  if (statements.empty()) return remedy;
  if (!identifies_zone(zone)) remedy += std::string(", with the source's zone for ") + kZonePlaceholder;
  return remedy + ". To convert them, run: " + statements;
}

}  // namespace

core::Result<void> find_shifted_times(const MovedTables& moved, Findings& findings) {
  if (!moved.mirror.catalog().has_date_types()) return core::ok();
  FLEXI_TRY(const auto zone, moved.source.catalog().default_zone());
  if (zone.name.empty()) return core::ok();
  const auto usable_zone = identifies_zone(zone.name) ? zone.name : kZonePlaceholder;
  std::vector<std::string> names;
  std::string statements;
  for (std::size_t i = 0; i < moved.size(); ++i) {
    const auto columns = columns_that_drop_zones(moved.source.tables[i], moved.mirror.tables[i]);
    if (columns.empty()) continue;
    for (const auto& column : columns) names.push_back(moved.mirror.name(i) + "." + column);
    if (!statements.empty()) statements += "; ";
    statements += moved.mirror.catalog().local_time_statement(moved.mirror.tables[i], columns, usable_zone);
  }
  if (names.empty()) return core::ok();
  findings.push_back({"times-shifted"_code,
                      "these columns have no time zone and get their times in UTC, while the source shows them in " +
                          zone.name + ": " + listed(names),
                      shifted_times_remedy(zone.name, statements)});
  return core::ok();
}

}  // namespace flexi::tables
