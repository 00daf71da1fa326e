// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/admin/job_preview.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "apps/flows/addresses/table_addresses.hpp"
#include "apps/flows/mirrors/table_rules.hpp"
#include "runtime/text/json_members.hpp"
#include "tables/selection.hpp"
#include "tables/similar_name.hpp"

namespace flexi::apps {

using core::Result;
using services::broker::CustomActionOptions;

namespace {

/// Stands for the table of the masks and filters that name none.
constexpr const char* kUnnamedTable = "(the only table)";

std::set<std::string> child_tables_of(const CustomActionOptions& action) {
  constexpr std::string_view kPrefix = "child.";
  std::set<std::string> names;
  const auto from = drivers::Endpoint::parse(action.from.front().url);
  if (!from) return names;
  for (const auto& [option, value] : from.value().options)
    if (option.starts_with(kPrefix) && !option.substr(kPrefix.size()).contains('.'))
      names.insert(option.substr(kPrefix.size()));
  return names;
}

/// Its rules may then use the table's name at either end.
bool names_one_table(const CustomActionOptions& action) {
  const auto has_table = [](const runtime::NamedAddress& entry) {
    const auto endpoint = drivers::Endpoint::parse(entry.url);
    return endpoint && is_database(entry.url) && !table_in_address(endpoint.value()).empty();
  };
  return !action.job.table.empty() || has_table(action.from.front()) || has_table(action.to.front());
}

class JobTableRules {
 public:
  JobTableRules(const CustomActionOptions& action, std::map<std::string, RowRules> rules)
      : action_(action), rules_(std::move(rules)), children_(child_tables_of(action)),
        is_one_table_(rules_.contains(kUnnamedTable) || (children_.empty() && names_one_table(action))) {}

  std::set<std::string> named_tables() const {
    if (is_one_table_) return {};
    auto names = children_;
    for (const auto& [table, rules] : rules_) names.insert(table);
    for (const auto& [section, table] : action_.job.tables) names.insert(table.name_or(section));
    for (const auto& text : action_.job.exclude_columns)
      if (text.contains('.')) names.insert(text.substr(0, text.rfind('.')));
    if (!children_.empty()) names.insert(action_.job.table.empty() ? parent_table() : action_.job.table);
    names.erase(steps::kEveryTable);
    return names;
  }

  bool is_child(const std::string& table) const { return children_.contains(table); }

  bool excludes(const std::string& table, std::string_view field) const {
    const auto is_field = [name = tables::loose_name(field)](std::string_view column) {
      return tables::loose_name(column) == name;
    };
    return std::ranges::any_of(action_.job.exclude_columns, [&](std::string_view text) {
      // Either name may have a dot.
      for (auto dot = text.find('.'); dot != text.npos; dot = text.find('.', dot + 1))
        if (is_field(text.substr(dot + 1)) && (is_one_table_ || matches(text.substr(0, dot), table))) return true;
      return is_field(text);
    });
  }

  std::vector<std::string> steps_of(const std::string& table) const {
    RowRules own;
    for (const auto& [name, rules] : rules_)
      if (name != steps::kEveryTable && (is_one_table_ || name == table)) own.add(rules);
    if (rules_.contains(steps::kEveryTable)) own.add(rules_.at(steps::kEveryTable));
    std::erase_if(own.masks, [&](const auto& mask) { return excludes(table, mask.first); });
    auto texts = own.steps();
    for (const auto& [section, options] : action_.job.tables)
      if (is_one_table_ || options.name_or(section) == table) texts.append_range(options.steps);
    return texts;
  }

 private:
  std::string parent_table() const {
    return table_of_file(drivers::Endpoint::parse(action_.from.front().url).value().path);
  }

  static bool matches(std::string_view pattern, std::string_view table) {
    const auto dot = table.find('.');
    const auto schema = dot == table.npos ? "public" : table.substr(0, dot);
    return pattern == table || tables::Selection::matches(pattern, schema, table.substr(dot + 1));
  }

  const CustomActionOptions& action_;
  const std::map<std::string, RowRules> rules_;
  const std::set<std::string> children_;
  const bool is_one_table_;
};

std::string step_that_removes(const std::set<std::string>& fields) {
  std::vector<std::string> paths;
  for (const auto& field : fields) {
    std::string escaped;
    for (const char c : field) escaped.append(c == '"' ? 2 : 1, c);
    paths.push_back(fmt::format("$.\"{}\"", escaped));
  }
  return fmt::format("remove {}", fmt::join(paths, ", "));
}

}  // namespace

Result<JobPreview> plan_job_preview(const CustomActionOptions& action, const std::string& table,
                                    const core::Batch& rows) {
  FLEXI_TRY(auto by_table, RowRules::parse(action.masks, action.where, kUnnamedTable));
  const JobTableRules rules(action, std::move(by_table));
  JobPreview plan{.tables = rules.named_tables(), .table = table};
  if (table.empty() && plan.tables.size() > 1 && !rows.empty())
    return core::invalid_argument(fmt::format("the job treats its tables differently: name the table of these rows "
                                              "(--table), such as {}",
                                              fmt::join(plan.tables, " or ")));
  if (table.empty() && !plan.tables.empty()) plan.table = *plan.tables.begin();

  runtime::JsonMembers parser;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (!parser.parse(rows.value_bytes(i))) continue;
    for (const auto& member : parser.members())
      if (rules.excludes(plan.table, member.name)) plan.excluded.emplace(member.name);
  }
  if (!plan.excluded.empty()) plan.steps.push_back(step_that_removes(plan.excluded));
  plan.steps.append_range(rules.steps_of(plan.table));
  plan.has_action_steps = !rules.is_child(plan.table);
  return plan;
}

}  // namespace flexi::apps
