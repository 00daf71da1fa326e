// SPDX-License-Identifier: Apache-2.0
// The part of TableRead that keeps masked and excluded values from reaching the destination unnoticed.
#include <strings.h>

#include <algorithm>
#include <ranges>

#include "engine/table_read.hpp"
#include "tables/masks/column_patterns.hpp"

namespace flexi::engine {

using core::Result;
using tables::has_name;

namespace {

bool has_same_field(const Names& names, const std::string& field) {
  return std::ranges::any_of(names, std::bind_back(excludes_field, field));
}

}  // namespace

Result<void> TableRead::exclude_columns() {
  for (const auto& column : schema_.columns)
    if (has_same_field(input_.excluded, column.name)) omitted_.push_back(column.name);
  remove_columns(schema_, omitted_);
  if (omitted_.empty() || !schema_.columns.empty()) return core::ok();
  return core::invalid_argument("all columns of " + input_.name + " are excluded: leave the table out with --exclude");
}

FieldEdits TableRead::exclusions() const {
  if (!schema_.engine.empty()) return {.removed = omitted_};
  return {.removed = input_.excluded, .removes_similar_names = true};
}

Result<void> TableRead::check_earlier_masks() const {
  if (survey_.state.run == 0 && !input_.masked_original.empty())
    return core::conflict(
        input_.name + " has the columns of " + input_.masked_original +
        ", but not its masks and filters. Give it its own, --exclude it, or add --force to copy its real values");
  const auto* side_effect =
      survey_.state.is_followed ? ". That deletes the rows that the source has purged, unless you also add --keep" : "";
  for (const auto& field : survey_.state.masks)
    if (!tables::find_column_rule(input_.decisions.masks | std::views::keys, field) &&
        !has_same_field(input_.excluded, field))
      return core::conflict(
          job_.sink->name_of(table_) + ": the last run masked \"" + field +
          "\". Repeat that --mask, or add --force to copy its real values. If it was renamed, mask its "
          "new name, and add --force" +
          side_effect);
  return core::ok();
}

Result<void> TableRead::check_earlier_exclusions() const {
  for (const auto& field : survey_.state.excluded)
    if (!has_same_field(input_.excluded, field))
      return core::conflict(job_.sink->name_of(table_) + ": the last run excluded \"" + field +
                            "\". Repeat that --exclude-column, or add --force to copy its values. If it was renamed, "
                            "exclude its new name, and add --force");
  return core::ok();
}

void TableRead::observe_masks(const rows::Row& row) {
  const bool has_fixed_fields = !schema_.engine.empty() && !masked_fields_.empty();
  if (has_fixed_fields || !parser_.parse(row)) return;
  for (const auto& field : parser_.members()) {
    const auto is_namesake = [name = field.name](const std::string& mask) {
      return mask.size() == name.size() && ::strncasecmp(mask.data(), name.data(), name.size()) == 0;
    };
    if (const auto* mask = tables::find_column_rule(input_.masks, field.name)) masked_fields_.insert(*mask);
    else if (std::ranges::any_of(input_.masks, is_namesake)) masked_fields_.emplace(field.name);
  }
}

Result<void> TableRead::check_masks() const {
  for (const auto& field : masked_fields_)
    if (!has_name(input_.masks, field))
      return core::invalid_argument(input_.name + " has the field \"" + field +
                                    "\", which a mask names in another case");
  for (const auto& field : input_.masks) {
    if (result_.read == 0 || masked_fields_.contains(field)) continue;
    const bool was_copied = has_name(survey_.state.columns, field);  // so it is not misspelt
    if (has_name(input_.required_masks, field) && !was_copied)
      return core::invalid_argument("a mask names \"" + field + "\", which no row of " + input_.name + " has");
    if (has_name(survey_.state.masks, field) && !job_.options.is_forced)
      return core::conflict(input_.name + " has lost the masked field \"" + field +
                            "\". If it was renamed, mask its new name too. Then add --force");
  }
  return core::ok();
}

/// @param found in the rows
Result<void> TableRead::check_exclusions(const Names& found) {
  const bool has_schema = !schema_.engine.empty();
  const bool shows_all_fields = has_schema || (result_.read > 0 && !result_.is_partial);
  excluded_fields_.clear();
  for (const auto& field : input_.excluded) {
    const bool is_found =
        has_same_field(found, field) || std::ranges::any_of(omitted_, std::bind_front(excludes_field, field));
    const bool was_found = std::ranges::any_of(survey_.state.excluded, std::bind_front(is_same_field, field));
    if (is_found || has_schema || (was_found && !shows_all_fields)) excluded_fields_.push_back(field);
    if (is_found || !shows_all_fields) continue;
    if (has_name(input_.required_exclusions, field))
      return core::invalid_argument("--exclude-column names \"" + field + "\", which no row of " + input_.name +
                                    " has");
    if (was_found && !has_schema && !job_.options.is_forced)
      return core::conflict(input_.name + " has lost the excluded field \"" + field +
                            "\". If it was renamed, exclude its new name too. Then add --force");
  }
  return core::ok();
}

}  // namespace flexi::engine
