// SPDX-License-Identifier: Apache-2.0
#include "engine/mask_watch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <vector>

#include "drivers/endpoint/suggestion.hpp"
#include "engine/field_edits.hpp"

namespace flexi::engine {

using core::Result;

namespace {

/// It allocates only for a name that is new.
auto& entry_of_field(auto& fields, std::string_view name) {
  const auto found = fields.find(name);
  return found != fields.end() ? found->second : fields[std::string(name)];
}

}  // namespace

Result<void> MaskWatch::begin(const rows::Schema& source, const tables::SyncSurvey& survey, bool accepts_additions) {
  const auto& last = survey.state;
  if (!accepts_additions) earlier_columns_ = last.columns;
  // Another partition may have added such a column, with a mask.
  if (survey.partition.is_set()) std::erase_if(earlier_columns_, std::bind_front(tables::has_name, last.missing));
  if (input_.needs_acceptance && !accepts_additions && last.run == 0 && last.columns.empty())
    return tables::unaccepted_error(std::vector<tables::Addition>{{.table = input_.name}});
  if (source.engine.empty()) return core::ok();
  declared_ = source;
  observe_header(source.columns | std::views::transform(&rows::Column::name) | std::ranges::to<Names>());
  FLEXI_TRY(check_required_columns());
  // The error for a lost mask says more about a rename.
  const auto is_declared = [&source](const std::string& name) { return source.find(name) != nullptr; };
  return std::ranges::all_of(last.masks, is_declared) ? check_additions() : core::ok();
}

void MaskWatch::observe_header(std::span<const std::string> names) {
  const auto keeps_columns = [](const std::string& step) {
    return step.starts_with("where ") || step.starts_with("mask ") || step.starts_with("remove ");
  };
  has_known_columns_ = true;
  for (const auto& name : names) {
    auto& field = fields_[name];
    field.is_input = true;
    // The destination then gets the column, even without any rows.
    field.is_output |= std::ranges::all_of(input_.steps, keeps_columns);
  }
}

void MaskWatch::observe_input(const rows::Row& row) {
  has_known_columns_ |= input_.kind != SyncInput::Kind::database && (row.is_csv_row || !row.schema.empty());
  const bool needs_fields = declared_.columns.empty() && (input_.guards_columns || lacks_required_);
  if ((needs_fields || (hides_values_ && twins_.needs_rows())) && parser_.parse(row)) {
    using Kind = runtime::JsonMember::Kind;
    if (hides_values_) twins_.add(parser_.members());
    for (const auto& member : parser_.members()) {
      auto& field = entry_of_field(fields_, member.name);
      field.is_input = true;
      field.has_other_value |= member.kind == Kind::scalar;
      field.has_text |= member.kind != Kind::scalar && member.kind != Kind::null;
    }
    const auto is_found = [this](const std::string& name) { return fields_.contains(name); };
    lacks_required_ = lacks_required_ && !std::ranges::all_of(input_.required_columns, is_found);
  }
  if (input_.steps.empty()) observe_output(row);
}

void MaskWatch::observe_output(const rows::Row& row) {
  if (!hides_values_ && !input_.guards_columns) return;
  const bool needs_fields = declared_.columns.empty() || !has_outputs_;
  const bool may_have_members =
      hides_values_ && members_ && row.value.find('{', row.is_packed() ? 0 : 1) != row.value.npos;
  if ((!needs_fields && !may_have_members) || !parser_.parse(row)) return;
  has_outputs_ = true;
  for (const auto& member : parser_.members()) {
    entry_of_field(fields_, member.name).is_output = true;
    if (!may_have_members || !members_ || !member.text.contains('{')) continue;
    members_ = input_.decisions.check_members(input_.name, member.name, member.text);
    if (!members_ && is_excluded(std::string(member.name))) members_ = core::ok();
  }
}

Result<void> MaskWatch::finish(bool is_partial) const {
  FLEXI_TRY(check_required_columns());
  FLEXI_TRY(check_additions());
  FLEXI_TRY(members_);
  return is_partial ? core::ok() : twins_.check(input_.name, std::bind_front(&MaskWatch::is_copied_text, this));
}

bool MaskWatch::is_excluded(const std::string& name) const {
  return std::ranges::any_of(input_.excluded, [&name](auto& exclusion) { return excludes_field(exclusion, name); });
}

bool MaskWatch::is_copied_text(const std::string& name) const {
  const auto& field = fields_.at(name);
  if (!field.is_input || !field.is_output || is_excluded(name)) return false;
  const auto* column = declared_.find(name);
  return column ? tables::could_hold_text(*column) : field.has_text || !field.has_other_value;
}

Result<void> MaskWatch::check_required_columns() const {
  if (!has_known_columns_) return core::ok();
  std::set<std::string> known;
  for (const auto& [name, field] : fields_)
    if (field.is_input) known.insert(name);
  for (const auto& name : input_.required_columns)
    if (!known.contains(name))
      return tables::missing_column_error(name, fmt::format("{} does not have{}", input_.name,
                                                            drivers::suggestion(name, known)));
  return core::ok();
}

Result<void> MaskWatch::check_additions() const {
  if (!input_.guards_columns) return core::ok();
  const auto was_copied = [this](const std::string& name) {
    return std::ranges::any_of(earlier_columns_, std::bind_front(is_same_field, name));
  };
  // Otherwise it is a first run, or the destination keeps whole messages in one column.
  if (std::ranges::none_of(fields_ | std::views::keys, was_copied)) return core::ok();
  std::vector<tables::Addition> additions;
  for (const auto& [name, field] : fields_)
    if (!was_copied(name) && !input_.decisions.covers(name) && is_copied_text(name))
      additions.push_back({.table = input_.name, .column = name});
  if (additions.empty()) return core::ok();
  return tables::unaccepted_error(additions);
}

}  // namespace flexi::engine
