// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/rule_flags.hpp"

#include <algorithm>
#include <iostream>
#include <optional>

#include "apps/cli/copy_report.hpp"
#include "apps/copy/copy_folder.hpp"
#include "apps/flows/mirrors/mask_rules.hpp"
#include "apps/flows/mirrors/table_rule_check.hpp"
#include "tables/masks/column_patterns.hpp"

namespace flexi::apps::cli {

namespace {

/// None: the mirror has not run with this data folder.
std::optional<CopyRecord> record_of_mirror(const std::string& data_dir, const MirrorAddresses& addresses) {
  CopyAddresses mirror{.is_mirror = true};
  mirror.action.from.push_back({.url = addresses.source});
  mirror.action.to.push_back({.url = addresses.destination});
  const auto folder = find_copy_folder(data_dir, mirror.identifying_action(), {});
  return folder ? CopyRecord::load(*folder) : std::nullopt;
}

std::optional<TableRules> remembered_rules(const std::string& data_dir, const MirrorAddresses& addresses) {
  const auto record = record_of_mirror(data_dir, addresses);
  if (!record) return std::nullopt;
  return TableRules::of_steps(record->table_steps);
}

/// A user may expect a new flag to add to the remembered ones.
/// @return "TABLE.COLUMN, …"
std::string lost_masks(const TableRules& rules, const TableRules& earlier) {
  auto uses = rules.uses();
  const MaskRules earlier_masks(earlier.steps());
  std::string names;
  for (const auto& [table, use] : earlier.uses())
    for (const auto& column : use.masked)
      if (!tables::find_column_rule(uses[table].masked, column) &&
          !tables::find_column_rule(uses[steps::kEveryTable].masked, column) &&
          earlier_masks.decisions({.table = table}).hides(column))
        names.append(names.empty() ? "" : ", ").append(table).append(".").append(column);
  return names;
}

core::Result<void> require_snapshots(const TableRules& rules, const TableRules& earlier, const CopyRequest& request) {
  for (const auto& table : rules.tables_that_differ(earlier)) {
    const bool is_common = table == steps::kEveryTable;
    if (!is_common && std::ranges::count(request.snapshot, table) > 0) continue;
    auto message = "the masks and filters of " + table +
                   " differ from those of the last run. To copy its rows again with the new ones, add ";
    if (!is_common) message += "--snapshot " + table + " or ";
    message += "--restart. To keep the earlier ones, leave out all --mask and --where flags";
    if (const auto lost = lost_masks(rules, earlier); !lost.empty())
      message += ". These flags would copy the real values of " + lost + ": repeat each --mask that you want to keep";
    return core::invalid_argument(message);
  }
  return core::ok();
}

core::Result<void> refuse_lost_masks(const TableRules& rules, const TableRules& earlier) {
  const auto lost = lost_masks(rules, earlier);
  if (lost.empty()) return core::ok();
  return core::invalid_argument(
      "the last run masked " + lost +
      ", but these flags do not. Repeat its --mask, or add --restart to copy its real values. If the column was "
      "renamed, mask its new name, and add --restart");
}

}  // namespace

void RuleFlags::add_to(CLI::App& command) {
  auto* none = command.add_flag("--no-rules", has_none, "Use none of the masks and filters that the mirror remembers");
  command
      .add_option("--mask", masks,
                  "Replace a column's values, as in 'users.email=fake_email()' or '*.*token*=NULL'; repeatable")
      ->type_name("TABLE.COLUMN=EXPRESSION")
      ->allow_extra_args(false)
      ->excludes(none);
  command.add_option("--where", filters, "Only these rows of a table, as in 'orders:$.total > 100'; repeatable")
      ->type_name("TABLE:CONDITION")
      ->allow_extra_args(false)
      ->excludes(none);
  command
      .add_option("--subset", subset,
                  "Only these rows, those that depend on them, and all that they refer to, as in 'customer:$.store_id "
                  "= 1'; for a mirror with --once; repeatable")
      ->type_name("TABLE:CONDITION")
      ->allow_extra_args(false)
      ->excludes(none);
}

std::vector<std::string> RuleFlags::resolve_subset(const std::string& data_dir,
                                                   const MirrorAddresses& addresses) const {
  if (!words().empty()) return subset;
  auto remembered = record_of_mirror(data_dir, addresses).value_or(CopyRecord()).subset;
  for (const auto& text : remembered) std::cerr << "using the remembered subset " << printable_lines(text) << "\n";
  return remembered;
}

core::Result<TableRules> RuleFlags::resolve(const std::string& data_dir, const MirrorAddresses& addresses) const {
  if (!words().empty()) return TableRules::parse(masks, filters);
  auto rules = remembered_rules(data_dir, addresses).value_or(TableRules());
  std::string names;
  for (const auto& [table, use] : rules.uses()) names.append(names.empty() ? "" : ", ").append(table);
  if (!rules.empty()) std::cerr << "using the remembered masks and filters of " << printable_lines(names) << "\n";
  return rules;
}

core::Result<void> RuleFlags::apply(const std::string& data_dir, const MirrorAddresses& addresses,
                                    CopyRequest& request) const {
  request.subset = resolve_subset(data_dir, addresses);
  if (!request.subset.empty() && !request.once)
    return core::invalid_argument(std::string("--subset needs --once, because a subset cannot follow changes") +
                                  (subset.empty() ? ". To mirror all rows, add --no-rules --restart" : ""));
  FLEXI_TRY(const auto rules, resolve(data_dir, addresses));
  // The source checks them again, once a server that is down has returned.
  const auto checked = check_table_rules(rules, addresses.source);
  if (!checked && checked.error().kind == core::ErrorKind::invalid_argument) return checked;
  const auto earlier = request.restart ? std::nullopt : remembered_rules(data_dir, addresses);
  if (earlier && !request.once) {
    FLEXI_TRY(require_snapshots(rules, *earlier, request));
  } else if (earlier && !has_none) {
    FLEXI_TRY(refuse_lost_masks(rules, *earlier));
  }
  const auto texts = rules.steps();
  request.steps.insert(request.steps.begin(), texts.begin(), texts.end());
  return core::ok();
}

std::vector<std::string> RuleFlags::words() const {
  std::vector<std::string> given;
  if (has_none) given.emplace_back("--no-rules");
  for (const auto& text : masks) given.insert(given.end(), {"--mask", text});
  for (const auto& text : filters) given.insert(given.end(), {"--where", text});
  for (const auto& text : subset) given.insert(given.end(), {"--subset", text});
  return given;
}

}  // namespace flexi::apps::cli
