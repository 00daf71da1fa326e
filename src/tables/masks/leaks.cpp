// SPDX-License-Identifier: Apache-2.0
#include "tables/masks/leaks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <ranges>

#include "tables/masks/column_patterns.hpp"

namespace flexi::tables {

using core::Result;
using runtime::JsonMember;

namespace {

constexpr std::string_view kJsonSpace = " \t\r\n";

std::string_view after_space(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(kJsonSpace), text.size()));
}

/// @param text follows the opening quote
std::size_t length_of_json_string(std::string_view text) {
  std::size_t length = 0;
  while (length < text.size() && text[length] != '"') length += text[length] == '\\' ? 2 : 1;
  return std::min(length, text.size());
}

/// Settings such as {"notify": {"email": true}} are common, and reveal nothing.
bool begins_with_content(std::string_view json) {
  return !json.starts_with("null") && !json.starts_with("true") && !json.starts_with("false") &&
         !json.starts_with("\"\"");
}

/// It does not validate, because damaged JSON reveals as much.
/// @return the first name, at any depth, that is wanted and has content; or nothing
std::string_view find_filled_member(std::string_view json, const auto& is_wanted) {
  json = after_space(json);
  if (!json.starts_with('{') && !json.starts_with('[')) return {};
  for (auto quote = json.find('"'); quote != json.npos; quote = json.find('"')) {
    json.remove_prefix(quote + 1);
    const auto name = json.substr(0, length_of_json_string(json));
    json = after_space(json.substr(std::min(name.size() + 1, json.size())));
    if (json.starts_with(':') && begins_with_content(after_space(json.substr(1))) && is_wanted(name)) return name;
  }
  return {};
}

bool is_same_apart_from_case(std::string_view one, std::string_view other) {
  return std::ranges::equal(one, other, is_same_letter);
}

std::string column_choices(const std::string& table, std::string_view column) {
  return fmt::format("Give it a mask, such as '{0}.{1}=NULL'. To copy it as it is, add the mask '{0}.{1}={2}'", table,
                     column, field_of_column(column));
}

}  // namespace

bool ColumnDecisions::hides_any() const { return std::ranges::contains(masks | std::views::values, true); }

bool ColumnDecisions::hides(std::string_view column) const {
  const auto* rule = find_column_rule(masks | std::views::keys, column);
  return rule && masks.at(*rule);
}

bool ColumnDecisions::covers(std::string_view column) const {
  return find_column_rule(masks | std::views::keys, column) || edits.contains({std::string(column), ""});
}

Result<void> ColumnDecisions::check_members(const std::string& table, std::string_view column,
                                            std::string_view value) const {
  const auto is_masked_name = [&](std::string_view name) {
    const auto is_namesake = [name](const auto& mask) {
      return mask.second && is_same_apart_from_case(mask.first, name);
    };
    if (!hides(name) && std::ranges::none_of(masks, is_namesake)) return false;
    return !edits.contains({std::string(column), std::string(name)});
  };
  const auto member = find_filled_member(value, is_masked_name);
  if (member.empty() || covers(column)) return core::ok();
  return core::invalid_argument(
      fmt::format("{}.{} holds JSON with the member \"{}\", which is masked only as a column. {}", table, column,
                  member, column_choices(table, column)));
}

void TwinColumns::add(std::span<const JsonMember> row) {
  if (!needs_rows()) return;
  ++rows_;
  const auto is_filled = [](const JsonMember& field) {
    return field.kind != JsonMember::Kind::null && !field.text.empty();
  };
  for (const auto& field : row | std::views::filter(is_filled)) {
    ++filled_[std::string(field.name)];
    if (!decisions_.hides(field.name)) continue;
    for (const auto& other : row)
      if (other.kind == JsonMember::Kind::string && is_same_apart_from_case(other.text, field.text) &&
          !decisions_.covers(other.name))
        ++equal_[{std::string(field.name), std::string(other.name)}];
  }
}

Result<void> TwinColumns::check(const std::string& table,
                                const std::function<bool(const std::string&)>& is_copied_text) const {
  for (const auto& [columns, count] : equal_) {
    const auto& [masked, twin] = columns;
    if (count == filled_.at(masked) && count == filled_.at(twin) && is_copied_text(twin))
      return core::invalid_argument(fmt::format("{0}.{1} has the same values as the masked column {0}.{2}. {3}", table,
                                                twin, masked, column_choices(table, twin)));
  }
  return core::ok();
}

bool could_hold_text(const rows::Column& column) {
  using enum rows::Type;
  return column.type == text || column.type == json || column.type == bytes || column.type == other;
}

std::string Addition::str() const {
  return column.empty() ? fmt::format("the new table {}", table) : fmt::format("the new column {}.{}", table, column);
}

std::string Addition::choices() const {
  if (!column.empty()) return column_choices(table, column);
  return fmt::format("Give it masks of its own, or exclude it. To copy it as it is, add the filter '{}:true'", table);
}

core::Error unaccepted_error(std::span<const Addition> additions) {
  const auto& first = additions.front();
  auto message = fmt::format("{} could hold text, and has no mask. {}. ", first.str(), first.choices());
  if (additions.size() > 1) {
    std::vector<std::string> others;
    for (const auto& each : additions.subspan(1)) others.push_back(each.str());
    message += fmt::format("The same holds for {}. ", fmt::join(others, ", "));
  }
  return core::conflict(message + "To copy all that is new as it is, add --silence not-masked once");
}

core::Error missing_column_error(const std::string& column, const std::string& lack) {
  return core::invalid_argument(fmt::format("a step hides the column \"{}\", which {}. If it was renamed, use its new "
                                            "name. If it was dropped, take it out of the step",
                                            column, lack));
}

std::string field_of_column(std::string_view column) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) || c == '_'; };
  if (!column.empty() && !std::isdigit(static_cast<unsigned char>(column.front())) &&
      std::ranges::all_of(column, is_plain))
    return fmt::format("$.{}", column);
  std::string quoted;
  for (const char c : column) quoted.append(c == '"' ? 2 : 1, c);
  return fmt::format("$.\"{}\"", quoted);
}

}  // namespace flexi::tables
