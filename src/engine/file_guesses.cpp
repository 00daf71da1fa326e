// SPDX-License-Identifier: Apache-2.0
#include "engine/file_guesses.hpp"

#include <algorithm>

#include "formats/json/wrapper.hpp"

namespace flexi::engine {

namespace {

using SpellingForm = rows::ColumnSpellings::Form;

constexpr std::pair<SpellingForm, std::string_view> kFormPrefixes[] = {
    {SpellingForm::text, "text:"},
    {SpellingForm::boolean, "boolean:"},
    {SpellingForm::number, "number:"},
    {SpellingForm::date, "date:"},
    {SpellingForm::dmy, "dmy:"},
    {SpellingForm::mdy, "mdy:"},
    {SpellingForm::grouped, "grouped:"},
    {SpellingForm::exact, "exact:"},
    {SpellingForm::comma, "comma:"},
    {SpellingForm::widened, "widened:"},
    {SpellingForm::dotted_dmy, "dotted-dmy:"},
    {SpellingForm::undotted_mdy, "undotted-mdy:"}};

std::string place_of_items(const std::string& path) { return path == "$" ? "at the top level" : "in " + path; }

}  // namespace

tables::Names stored_forms(const rows::ColumnSpellings::Forms& forms) {
  tables::Names stored;
  for (const auto& [column, form] : forms)
    for (const auto& [known, prefix] : kFormPrefixes)
      if (form == known) stored.push_back(std::string(prefix) + column);
  return stored;
}

rows::ColumnSpellings::Forms parse_forms(const tables::Names& stored) {
  rows::ColumnSpellings::Forms forms;
  for (const auto& entry : stored)
    for (const auto& [form, prefix] : kFormPrefixes)
      if (entry.starts_with(prefix)) forms[entry.substr(prefix.size())] = form;
  return forms;
}

void choose_new_columns(rows::ColumnSpellings::Scope& scope, const tables::SyncSurvey& survey, bool has_steps) {
  const auto* table = survey.exists && survey.definition ? &*survey.definition : nullptr;
  const auto was_made_text = [&survey](const tables::TargetColumn* column) {
    return column && tables::has_name(survey.state.made_text, column->name);
  };
  // A column that has its type back no longer stays text.
  std::erase_if(scope.earlier, [&](const auto& entry) {
    const auto* column = table ? table->column_of(entry.first, /*creates=*/true) : nullptr;
    const bool was_text = entry.second == SpellingForm::text || entry.second == SpellingForm::widened;
    return was_text && was_made_text(column) && column->rules.type != rows::Type::text;
  });
  scope.is_new = [&survey, table, has_steps, was_made_text, earlier = scope.earlier](std::string_view field) {
    if (!survey.exists) return true;
    const auto found = earlier.find(std::string(field));
    const auto form = found == earlier.end() ? SpellingForm::unknown : found->second;
    if (!table) return form != SpellingForm::text && (survey.state.run > 0 || survey.columns.empty());
    const auto* column = table->column_of(field, /*creates=*/true);
    const auto is_inferred = [](auto& each) { return each.inferred.has_value(); };
    if (!column) return form != SpellingForm::text && (!has_steps || std::ranges::all_of(table->columns, is_inferred));
    if (!column->inferred) return false;
    if (was_made_text(column) || form == SpellingForm::widened) return true;
    return column->inferred->type.type != rows::Type::text && form != SpellingForm::text;
  };
}

void ItemPaths::accept(core::Diagnostic diagnostic) {
  if (auto path = formats::json::guessed_list_of(diagnostic); !path.empty()) announced_ = std::move(path);
  next_->accept(std::move(diagnostic));
}

void ItemPaths::observe_record(std::string_view file) {
  if (file_ == file && announced_.empty()) return;
  file_ = file;
  paths_.insert(announced_.empty() ? "$" : announced_);
  announced_.clear();
}

core::Result<void> ItemPaths::check_among(const tables::Names& earlier, const std::string& source) const {
  for (const auto& path : paths_)
    if (!earlier.empty() && !tables::has_name(earlier, path))
      return core::conflict(source + " had its rows " + place_of_items(earlier.back()) + ", but now has data " +
                            place_of_items(path) +
                            ". Is it an error message? If the rows have moved, add --force once");
  return core::ok();
}

}  // namespace flexi::engine
