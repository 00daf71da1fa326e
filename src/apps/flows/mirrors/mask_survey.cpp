// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/mask_survey.hpp"

#include <algorithm>
#include <utility>

#include "apps/flows/mirrors/copied_tables.hpp"
#include "apps/flows/mirrors/table_rule_check.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::apps {

using core::Result;

MaskSurvey::MaskSurvey(MaskCoverage coverage, const services::broker::CustomActionOptions& action,
                       core::Diagnostics diagnostics)
    : coverage_(std::move(coverage)), rules_(action.steps), diagnostics_(std::move(diagnostics)) {
  for (const auto& source : action.from) {
    if (!takes_table_rules(source.url)) continue;
    sources_.push_back(source.url);
    included_.append_range(runtime::parse_list(drivers::Endpoint::parse(source.url).value().option("changes")));
  }
  for (const auto& destination : action.to) destinations_.push_back(destination.url);
}

Result<TablesByName> MaskSurvey::read_sources(const std::string& only) const {
  TablesByName all;
  for (const auto& url : sources_) {
    FLEXI_TRY(auto selected, read_selected_tables(url, only));
    all.merge(selected);
  }
  return all;
}

Result<TablesByName> MaskSurvey::read_destinations(const TablesByName& current) const {
  const auto is_suspect = [&](const rows::Schema& table) { return !coverage_.original_of(table, current).empty(); };
  TablesByName copied;
  for (const auto& url : current.empty() ? std::vector<std::string>() : destinations_) {
    FLEXI_TRY(auto found, read_copied_tables(url, current, is_suspect));
    copied.merge(found);
  }
  return copied;
}

std::vector<tables::Addition> MaskSurvey::find_unaccepted(const rows::Schema& table, const TablesByName& known) const {
  const auto& name = table.table;
  const bool is_new = !known.contains(name);
  if (!rules_.hides_values() || diagnostics_.is_silenced("not-masked"_code)) return {};
  if (is_new ? rules_.names_table(name) || std::ranges::contains(included_, name) : !table.document.empty()) return {};
  auto holders = ancestors_of(table);
  holders.push_back(name);
  const auto decisions = rules_.decisions(table);
  std::vector<tables::Addition> additions;
  for (const auto& column : table.columns) {
    const auto has_it = [&](const std::string& holder) {
      return known.contains(holder) && (known.at(holder).columns.empty() || known.at(holder).find(column.name));
    };
    const auto is_input = [formula = runtime::in_lower_case(column.generated)](const tables::Addition& each) {
      return formula.contains(runtime::in_lower_case(each.column));
    };
    const bool has_own_values = column.generated.empty() || std::ranges::any_of(additions, is_input);
    if (has_own_values && tables::could_hold_text(column) && !decisions.covers(column.name) &&
        std::ranges::none_of(holders, has_it))
      additions.push_back({.table = name, .column = column.name});
  }
  if (is_new && (!additions.empty() || !table.document.empty())) return {{.table = name}};
  return additions;
}

Result<void> MaskSurvey::read_both_sides() {
  FLEXI_TRY(auto current, read_sources());
  FLEXI_TRY(auto copied, read_destinations(current));
  current_ = std::move(current);
  copied_ = std::move(copied);
  has_read_ = true;
  knows_all_ = !copied_.empty();
  return core::ok();
}

Result<TablesByName> MaskSurvey::check_all(const TablesByName& remembered) {
  if (auto read = read_both_sides(); !read) {
    read.error().message.insert(0, "cannot check which tables and columns are new: ");
    return read.error();
  }
  // A destination may know a table, but not its columns.
  for (const auto& [name, table] : remembered)
    if (auto& known = copied_[name]; known.columns.empty()) known = table;
  if (!copied_.empty())
    for (const auto& [name, table] : current_) {
      FLEXI_TRY(coverage_.check_table(table, current_, copied_));
      FLEXI_TRY(copied_.contains(name) ? coverage_.check_columns(table, copied_.at(name)) : core::ok());
    }
  // A destination also has the tables and columns whose values a live mirror has left out.
  auto accepted = copied_;
  if (!remembered.empty()) keep_known(accepted, remembered);
  std::vector<tables::Addition> additions;
  for (const auto& [name, table] : copied_.empty() ? TablesByName() : current_)
    additions.append_range(find_unaccepted(table, accepted));
  if (!additions.empty()) return tables::unaccepted_error(additions);
  for (const auto& [name, table] : current_) {
    if (!copied_.empty() && !rules_.hides_values()) coverage_.report_additions(table, copied_, diagnostics_);
    if (const auto original = coverage_.original_of(table, current_); !original.empty())
      diagnostics_.report("not-masked"_code, std::string(name)
                                                 .append(" has the columns of ")
                                                 .append(original)
                                                 .append(", but is copied without its masks and filters"));
  }
  copied_ = current_;
  knows_all_ = true;
  return current_;
}

Result<void> MaskSurvey::check_later(rows::Schema table, bool inherits, const TablesByName& remembered) {
  if (!coverage_.hides_values()) return core::ok();
  const auto name = table.table;
  const auto known = remembered.find(name);
  const auto is_known = [&known](const rows::Column& column) {
    return !column.generated.empty() || known->second.find(column.name);
  };
  const bool has_news = known == remembered.end() || !std::ranges::all_of(table.columns, is_known);
  if (has_news && !has_read_) (void)read_both_sides();  // without them, more tables count as new
  copied_.insert(remembered.begin(), remembered.end());
  if (!table.document.empty()) {
    if (copied_.contains(name)) return core::ok();
    FLEXI_TRY(auto sampled, read_sources(name));
    table.columns = std::move(sampled[name].columns);
  }
  if (inherits && has_news) {
    FLEXI_TRY(auto listed, read_sources(name));
    table.objects = std::move(listed[name].objects);
  }
  current_[name] = table;
  if (!has_news) return core::ok();
  FLEXI_TRY(coverage_.check_table(table, current_, copied_));
  if (!rules_.hides_values() && (knows_all_ || copied_.contains(name)))
    coverage_.report_additions(table, copied_, diagnostics_);
  copied_[name] = std::move(table);
  return core::ok();
}

}  // namespace flexi::apps
