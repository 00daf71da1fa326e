// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/mask_coverage.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <sstream>
#include <vector>

#include "apps/flows/mirrors/mask_rules.hpp"
#include "expressions/value.hpp"
#include "runtime/config/typed_values.hpp"
#include "tables/structure/structure.hpp"

namespace flexi::apps {

using core::Result;

namespace {

using ColumnList = std::vector<std::string>;

/// Change events leave out generated columns.
ColumnList sent_columns(const rows::Schema& table) {
  ColumnList names;
  for (const auto& column : table.columns)
    if (column.generated.empty()) names.push_back(column.name);
  return names;
}

MaskCoverage::Names folded_columns(const rows::Schema& table, bool with_generated) {
  MaskCoverage::Names names;
  for (const auto& column : table.columns)
    if (with_generated || column.generated.empty()) names.insert(runtime::in_lower_case(column.name));
  return names;
}

/// CREATE TABLE … AS turns generated columns into ordinary ones.
bool has_columns_of(const rows::Schema& table, const rows::Schema& original) {
  if (table.columns.empty() || table.columns.size() > 2 * original.columns.size()) return false;
  const auto own = folded_columns(table, /*with_generated=*/false);
  return std::ranges::includes(own, folded_columns(original, /*with_generated=*/false)) &&
         std::ranges::includes(folded_columns(original, /*with_generated=*/true), own);
}

ColumnList added_columns(const ColumnList& former, ColumnList now) {
  const MaskCoverage::Names known(former.begin(), former.end());
  std::erase_if(now, [&known](const std::string& name) { return known.contains(name); });
  return now;
}

/// The other columns that may hold the values of `name`, which is one of `former`. A renamed column keeps its place,
/// and one that is added under its old name comes later.
ColumnList columns_in_place_of(const std::string& name, const ColumnList& former, const ColumnList& now) {
  const auto before = std::ranges::find(former, name), namesake = std::ranges::find(now, name);
  if (namesake == now.end()) return added_columns(former, now);
  const auto former_index = before - former.begin(), index = namesake - now.begin();
  const bool has_moved = index != former_index && index < std::ssize(former) && former_index < std::ssize(now);
  if (has_moved && *(former.begin() + index) == *(now.begin() + former_index)) return {*(former.begin() + index)};

  const auto predecessor =
      std::find_first_of(std::make_reverse_iterator(before), former.rend(), now.begin(), now.end());
  auto first = predecessor == former.rend() ? now.begin() : std::next(std::ranges::find(now, *predecessor));
  if (first >= namesake) return {};
  const auto last = std::find_first_of(first, namesake, former.begin(), former.end());
  // If the column has not moved, the columns that are missing before it account for as many new names.
  if (last == namesake) first += std::min(before - predecessor.base(), last - first);
  return {first, last};
}

/// The columns of the primary key, and of each unique index that is not unique through that key alone.
std::set<std::string> distinguishing_columns(const rows::Schema& table) {
  const std::set<std::string> key(table.key.begin(), table.key.end());
  auto all = key;
  for (const auto& rule : tables::Structure::of(table).rules) {
    if (rule.kind != tables::Rule::Kind::unique) continue;
    std::set<std::string> indexed;
    for (const auto& part : rule.parts)
      for (const auto& token : part.expression)
        if (const auto* column = tables::find_in_any_case(table, token.text)) indexed.insert(column->name);
    if (key.empty() || !std::ranges::includes(indexed, key)) all.merge(indexed);
  }
  return all;
}

std::string comma_list(const ColumnList& names) {
  std::string list;
  for (const auto& name : names) list.append(list.empty() ? "" : ", ").append(name);
  return list;
}

core::Error copied_table_error(const std::string& table, const std::string& original, const steps::TableUse& use) {
  std::string example;
  for (const auto& column : use.masked)
    example += (example.empty() ? ", with the mask '" : " and '") + table + "." + column + "=…'";
  return core::conflict("the new table " + table + " has the columns of " + original +
                        ", but not its masks and filters. The mirror stops until you add its own to them" + example +
                        ". To copy it as it is, add the filter '" + table +
                        ":true'. To leave it out, exclude it and restart the mirror");
}

core::Error displaced_column_error(const std::string& table, const std::string& former_name, const std::string& name) {
  return core::conflict("table " + table + ": the column " + expressions::excerpt(former_name) +
                        " seems to have been renamed to " + expressions::excerpt(name) +
                        ", which the masks and filters do not cover. The mirror stops until you give that column a "
                        "mask (to copy it as it is, use '" +
                        table + "." + name + "=$." + name + "')");
}

}  // namespace

std::string format_table_lines(const TablesByName& all) {
  std::string text;
  for (const auto& [name, table] : all) text += table.str() + "\n";
  return text;
}

Result<TablesByName> parse_table_lines(const std::string& text) {
  TablesByName all;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    FLEXI_TRY(const auto table, rows::Schema::parse(line));
    all[table.table] = table;
  }
  return all;
}

void keep_known(TablesByName& all, const TablesByName& known) {
  std::erase_if(all, [&known](const auto& entry) { return !known.contains(entry.first); });
  for (auto& [name, table] : all) {
    const auto& own = known.at(name);
    if (table.columns.empty()) table.columns = own.columns;
    else if (!own.columns.empty()) std::erase_if(table.columns, [&own](auto& each) { return !own.find(each.name); });
  }
}

MaskCoverage MaskCoverage::of(const steps::Chain& chain) {
  const auto& effects = chain.row_effects();
  MaskCoverage coverage{.uses = chain.table_uses()};
  if (const auto node = coverage.uses.extract(steps::kEveryTable)) coverage.common = node.mapped();
  coverage.masked.insert(effects.written_columns.begin(), effects.written_columns.end());
  coverage.masked.insert(effects.removed_columns.begin(), effects.removed_columns.end());
  coverage.masked.erase("");  // the whole row
  coverage.named = coverage.masked;
  for (const auto& column : chain.read_columns()) coverage.named.insert(column.name);
  for (auto& [table, use] : coverage.uses) use.named.erase("");
  return coverage;
}

std::string MaskCoverage::original_of(const rows::Schema& table, const TablesByName& versions) const {
  const auto has_only_masks = [this](const std::string& name) { return uses.contains(name) && !uses.at(name).filters; };
  if (uses.contains(table.table) || std::ranges::any_of(ancestors_of(table), has_only_masks)) return {};
  std::string original;
  for (const auto& [name, use] : uses) {
    const auto version = versions.find(name);
    if (version == versions.end() || !has_columns_of(table, version->second)) continue;
    if (original.empty() || !use.masked.empty()) original = name;
  }
  return original;
}

Result<void> MaskCoverage::check_table(const rows::Schema& table, const TablesByName& current,
                                       const TablesByName& copied) const {
  auto original = original_of(table, current);
  if (original.empty()) original = original_of(table, copied);
  if (original.empty()) return core::ok();
  const auto& use = uses.at(original);
  if (const auto former = copied.find(table.table); former != copied.end()) {
    // Otherwise another table has taken its name.
    const auto was_copied = [&](const std::string& name) { return !table.find(name) || former->second.find(name); };
    if (former->second.columns.empty() || std::ranges::all_of(use.named, was_copied)) return core::ok();
  }
  return copied_table_error(table.table, original, use);
}

Result<void> MaskCoverage::check_columns(const rows::Schema& table, const rows::Schema& former) const {
  if (!table.document.empty()) return core::ok();  // fields have no order
  const auto own = uses.contains(table.table) ? uses.at(table.table) : steps::TableUse();
  const auto is_masked = [&](const std::string& name) { return masked.contains(name) || own.masked.contains(name); };
  const auto is_named = [&](const std::string& name) { return named.contains(name) || own.named.contains(name); };
  const auto before = sent_columns(former), now = sent_columns(table);
  for (const auto& name : before) {
    if (!is_named(name)) continue;
    for (const auto& other : columns_in_place_of(name, before, now)) {
      if (is_masked(name) ? is_masked(other) : is_named(other)) continue;
      return own.named.contains(name) || common.masked.contains(name)
                 ? displaced_column_error(table.table, name, other)
                 : renamed_column_error(table.table, name, other);
    }
  }
  return core::ok();
}

Result<void> MaskCoverage::check_unique_columns(const std::string& name, const rows::Schema& definition) const {
  auto all = uses;
  all[steps::kEveryTable] = common;
  const auto repeating = steps::use_of_table(all, name, definition).repeating;
  if (repeating.empty()) return core::ok();
  const auto found = std::ranges::find_first_of(repeating, distinguishing_columns(definition));
  if (found == repeating.end()) return core::ok();
  return core::conflict(name + "." + *found +
                        " is in a unique index, but its mask gives many rows the same value. "
                        "Append || ' ' || fake_token() to the mask, and copy the mirror again with --restart");
}

void MaskCoverage::report_additions(const rows::Schema& table, const TablesByName& copied,
                                    const core::Diagnostics& diagnostics) const {
  if (!hides_values()) return;
  const auto own = uses.find(table.table);
  const auto former = copied.find(table.table);
  if (former == copied.end()) {
    if (own == uses.end())
      diagnostics.report("not-masked"_code, "the new table " + table.table + " is copied without masks of its own");
    return;
  }
  if (former->second.columns.empty() || !table.document.empty()) return;
  auto added = added_columns(sent_columns(former->second), sent_columns(table));
  std::erase_if(added, [&](const std::string& name) {
    return masked.contains(name) || (own != uses.end() && own->second.masked.contains(name));
  });
  for (auto& name : added) name.insert(0, table.table + ".");
  if (!added.empty())
    diagnostics.report("not-masked"_code, "new columns are copied without masks: " + comma_list(added));
}

core::Error renamed_column_error(const std::string& table, const std::string& former_name, const std::string& name) {
  const auto shown = expressions::excerpt(name);
  return core::conflict("table " + table + ": the column " + expressions::excerpt(former_name) +
                        " seems to have been renamed to " + shown +
                        ", which the steps would not mask or filter. Changes wait until your masks, filters or steps "
                        "use the new name (to copy " +
                        shown + " as it is, add a mask or step that sets it to itself)");
}

}  // namespace flexi::apps
