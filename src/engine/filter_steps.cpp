// SPDX-License-Identifier: Apache-2.0
#include "engine/filter_steps.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "tables/similar_name.hpp"

namespace flexi::engine {

namespace {

/// Without what may differ between two spellings of a path.
std::string bare_step_text(std::string_view text) {
  auto bare = tables::loose_name(text);
  std::ranges::replace(bare, '[', '.');
  std::erase_if(bare, [](char c) { return std::string_view("_\"']\t\r\n").contains(c); });
  return bare;
}

bool step_passes_field(const std::string& step, const std::string& field) {
  const auto text = bare_step_text(step), path = fmt::format("$.{}", bare_step_text(field));
  const auto has_verb = [&text](std::string_view verb) { return text.starts_with(verb); };
  if (has_verb("where") || has_verb("remove") || has_verb("key") || has_verb("header")) return true;
  if (has_verb("set") || has_verb("mask")) return !text.contains("$=") && !text.contains(fmt::format("{}=", path));
  if (!has_verb("select")) return false;
  const auto items = fmt::format(",{},", text.substr(std::string_view("select").size()));
  const bool is_alias =
      items.contains(fmt::format("as{},", path)) || items.contains(fmt::format("as{},", path.substr(2)));
  return !is_alias && items.contains(fmt::format(",{},", path));
}

}  // namespace

bool has_filter(const Names& steps) {
  return std::ranges::any_of(steps, [](const std::string& step) { return bare_step_text(step).starts_with("where"); });
}

bool passes_field(const Names& steps, const std::string& field) {
  return std::ranges::all_of(steps, [&field](const std::string& step) { return step_passes_field(step, field); });
}

}  // namespace flexi::engine
