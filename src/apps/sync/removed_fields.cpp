// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/removed_fields.hpp"

#include <algorithm>
#include <vector>

#include "apps/flows/mirrors/step_names.hpp"
#include "apps/sync/table_choices.hpp"
#include "expressions/lexer.hpp"
#include "tables/similar_name.hpp"

namespace flexi::apps {

namespace {

std::vector<expressions::Path> removed_paths(const tables::Names& steps) {
  std::vector<expressions::Path> paths;
  for (const auto& step : steps) {
    const auto tokens = expressions::tokenize(step);
    if (!tokens || !tokens.value().front().is("remove")) continue;
    for (const auto& token : tokens.value())
      if (!token.path.segments.empty() && !token.path.segments.front().index) paths.push_back(token.path);
  }
  return paths;
}

}  // namespace

tables::Names removed_fields(const tables::Names& steps) {
  tables::Names names;
  for (const auto& path : removed_paths(steps))
    if (path.segments.size() == 1) names.push_back(path.segments.front().name);
  return names;
}

std::set<std::string> find_optional_fields(const SourceParts& source, const tables::Names& steps) {
  std::set<std::string> optional;
  auto names = StepNames::of(steps, RowPlace::root).required;
  for (const auto& path : removed_paths(steps)) names.push_back(path.segments.front().name);
  if (names.empty() || !source.selection || source.parts.back().input.child) return optional;
  // An unreadable table fails on its own later.
  auto fields = fields_of_tables(source.parts).names;
  for (const auto& table : source.catalog)
    for (const auto& column : table.columns) fields.insert(column.name);
  const auto is_found = [&fields](auto& name) { return fields.contains(name); };
  if (!std::ranges::all_of(names, is_found)) fields.merge(fields_of_tables(source.skipped).names);
  for (const auto& name : names) {
    const auto* only_spelling = tables::find_similar_name(fields, name, std::identity());
    if (only_spelling && *only_spelling == name) optional.insert(name);
  }
  return optional;
}

}  // namespace flexi::apps
