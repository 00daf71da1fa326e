// SPDX-License-Identifier: Apache-2.0
#include "tables/structure/omissions.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "core/source.hpp"
#include "tables/structure/enum_cast.hpp"
#include "tables/structure/omission_notice.hpp"

namespace flexi::tables {

namespace {

constexpr std::string_view kLacksPrefix = "lacks ";

/// Whether the script changes a column's type so that it ignores case. Most text columns from MySQL have this omission.
bool is_case_conversion(const NativeObject& omission) {
  return omission.kind.starts_with("comparisons that ignore case") && !omission.definition.empty();
}

}  // namespace

std::vector<std::string> summarize(const Omissions& omissions) {
  constexpr std::size_t kMaxNames = 20, kMaxColumns = 3;
  const auto conversion = std::ranges::find_if(omissions, is_case_conversion);
  std::map<std::string, std::set<std::string>> kinds;
  for (const auto& each : omissions) kinds[each.kind].insert(each.name);
  std::vector<std::string> lines;
  for (const auto& [kind, names] : kinds) {
    const bool is_common = kind == kEnumTypesKind || (conversion != omissions.end() && conversion->kind == kind);
    const auto max_names = is_common ? kMaxColumns : kMaxNames;
    auto& line = lines.emplace_back(kind);
    for (std::size_t count = 0; const auto& name : names) {
      if (count < max_names && !name.empty()) line.append(count == 0 ? ": " : ", ").append(name);
      ++count;
    }
    if (names.size() > max_names) line += " and " + std::to_string(names.size() - max_names) + " more";
  }
  return lines;
}

void announce_omissions(core::Intake& intake, const std::function<core::Result<std::vector<std::string>>()>& list) {
  if (!intake.needs_control_events() || intake.is_draining() || !intake.checkpoint().empty()) return;
  const auto lines = list();
  if (!lines) return intake.report_notice("cannot list what is not copied: " + lines.error().message);
  for (const auto& line : lines.value()) intake.report_notice(std::string(kOmissionNotice) + line);
}

std::string as_sql_comment(std::string_view text) {
  auto comment = "-- " + std::string(text);
  std::ranges::replace_if(comment, [](unsigned char c) { return c < ' '; }, ' ');
  return comment;
}

std::string omissions_script(const Omissions& omissions, const std::string& prologue, const std::string& epilogue) {
  if (std::ranges::all_of(omissions, [](auto& each) { return each.definition.empty(); })) return {};
  std::string script =
      "-- What the mirror has not copied. Edit this file, and run it on the destination at the cut-over.\n"
      "-- Views, routines and triggers are in the source's dialect.\n";
  if (!prologue.empty()) script += "\n" + prologue;
  // PostgreSQL cannot change the type of a column that a view uses.
  auto ordered = omissions;
  std::ranges::stable_partition(ordered, is_case_conversion);
  for (const auto& [kind, name, sql] : ordered) {
    script += "\n" + as_sql_comment(name.empty() ? kind : kind + ": " + name) + "\n";
    if (sql.empty()) continue;
    script += sql.substr(0, sql.find_last_not_of(" \n") + 1);
    script += script.ends_with(';') ? "\n" : ";\n";
  }
  return epilogue.empty() ? script : script + "\n" + epilogue;
}

void store_omissions(Schema& entry, const Omissions& omissions) {
  std::erase_if(entry.objects, [](auto& object) { return object.kind.starts_with(kLacksPrefix); });
  for (const auto& [kind, name, sql] : omissions)
    entry.objects.push_back({std::string(kLacksPrefix) + kind, name, sql});
}

Omissions stored_omissions(const Schema& entry) {
  Omissions omissions;
  for (const auto& [kind, name, sql] : entry.objects)
    if (kind.starts_with(kLacksPrefix)) omissions.push_back({kind.substr(kLacksPrefix.size()), name, sql});
  return omissions;
}

}  // namespace flexi::tables
