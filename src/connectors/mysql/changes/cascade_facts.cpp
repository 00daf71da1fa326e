// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/cascade_facts.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>

namespace flexi::connectors::mysql::changes {

using core::Result;

namespace {

/// As spelling_of(), for all values of a column.
Result<int> select_spelling(Connection& connection, const std::string& table, const std::string& column) {
  const auto text = "CONVERT(" + quoted_name(column) + " USING utf8mb4) COLLATE utf8mb4_bin";
  const auto bits = "(" + text + " <> UPPER(" + text + ")) | (" + text + " <> LOWER(" + text + ")) << 1 | (" + text +
                    " REGEXP '[^ -~]| $') << 2";
  const auto rows =
      connection.query("SELECT BIT_OR(" + bits + ") FROM " + quoted_name(table), std::chrono::minutes(30));
  if (rows) return std::atoi(rows.value().at(0).at(0).c_str());
  if (connection.is_broken()) return rows.error();
  return kIrregular;  // it has just been altered
}

Result<void> renew_facts(Capture& capture, const std::string& name) {
  const binlog::TableName table{.database = capture.server.database(), .table = name};
  CascadeFacts facts;
  std::vector<std::string> columns;
  for (const auto& key : capture.choice.cascades.keys_of(table)) {
    if (!key.acts()) continue;
    facts.keys.insert(key.signature());
    columns.insert(columns.end(), key.columns.begin(), key.columns.end());
  }
  if (facts.keys.empty()) return core::ok();
  for (const auto& key : capture.choice.cascades.keys_to(capture.server.normal(table)))
    columns.insert(columns.end(), key.parent_columns.begin(), key.parent_columns.end());
  const auto described = capture.describe(name);
  if (!described && described.error().kind == core::ErrorKind::not_found) return core::ok();
  if (!described) return described.error();
  columns.insert(columns.end(), described.value().key.begin(), described.value().key.end());  // for later tables
  for (const auto& each : columns)
    if (const auto* column = described.value().find(each); column && column->data_type.ends_with("char"))
      facts.spellings[column->name] = 0;
  capture.position.cascade_facts[name] = std::move(facts);
  return core::ok();
}

void skip_changes_if_keyless(Capture& capture, const std::string& name) {
  const auto found = capture.position.tables.find(name);
  if (found == capture.position.tables.end() || !capture.choice.tables.contains(name)) return;
  auto& table = found->second;
  if (table.state != Capture::State::following || !table.definition().key.empty()) return;
  table.state = Capture::State::waiting;
  capture.intake.report_notice(name + " needs a new snapshot, because a foreign key has changed");
}

}  // namespace

int spelling_of(std::string_view text) {
  int spelling = text.ends_with(' ') ? kIrregular : 0;
  for (const unsigned char c : text) {
    if (c < ' ' || c > '~') spelling |= kIrregular;
    else if (c >= 'a' && c <= 'z') spelling |= kLowerCase;
    else if (c >= 'A' && c <= 'Z') spelling |= kUpperCase;
  }
  return spelling;
}

bool compares_exactly(const rows::Column& column, int spelling) {
  // The collation of a language may take two letters for one.
  constexpr std::array kNeutral{"_general_ci",        "_unicode_ci",           "_unicode_520_ci",
                                "utf8mb4_0900_ai_ci", "utf8mb4_uca1400_ai_ci", "latin1_swedish_ci"};
  const auto has_collation = [&column](auto* suffix) { return column.native_type.ends_with(suffix); };
  if (has_collation("_bin")) return (spelling & kIrregular) == 0;
  return spelling <= kUpperCase && std::ranges::any_of(kNeutral, has_collation);
}

void forget_removed_keys(Capture& capture) {
  const auto& cascades = capture.choice.cascades;
  for (auto& [name, facts] : capture.position.cascade_facts) {
    const binlog::TableName table{.database = capture.server.database(), .table = name};
    const auto is_removed = [&](const std::string& signature) {
      return std::ranges::count(cascades.keys_of(table), signature, &ActingKey::signature) == 0;
    };
    const auto removed_count = std::erase_if(facts.keys, is_removed);
    if (removed_count == 0 || !capture.options.snapshot || capture.options.cascades == "ignore") continue;
    skip_changes_if_keyless(capture, name);
    for (const auto& [dependent, cause] : cascades.dependents(capture.server.normal(table)))
      skip_changes_if_keyless(capture, dependent);
  }
}

Result<std::vector<std::string>> begin_cascade_facts(Capture& capture) {
  auto& position = capture.position;
  std::vector<std::string> names;
  for (const auto& [name, rows] : capture.choice.tables) {
    if (!capture.options.mirror_differences || !capture.needs_snapshot(name)) continue;
    names.push_back(name);
    const bool may_resume = position.tables.contains(name) && position.tables.at(name).state == Capture::State::copying;
    if (!may_resume) {
      position.cascade_facts.erase(name);
      FLEXI_TRY(renew_facts(capture, name));
    } else if (position.cascade_facts.contains(name)) {
      position.cascade_facts.at(name).is_uneven = true;
    }
  }
  FLEXI_TRY(read_spellings(capture, names));
  return names;
}

Result<void> read_spellings(Capture& capture, std::span<const std::string> names) {
  for (const auto& name : names) {
    const auto found = capture.position.cascade_facts.find(name);
    if (found == capture.position.cascade_facts.end()) continue;
    for (auto& [column, spelling] : found->second.spellings) {
      FLEXI_TRY(const int current, select_spelling(capture.server.connection(), name, column));
      spelling |= current;
    }
  }
  return core::ok();
}

void note_spellings(Position& position, const RowLayout& layout, std::span<const Cell> row) {
  const auto found = position.cascade_facts.find(layout.table_name);
  if (found == position.cascade_facts.end() || row.empty()) return;
  for (auto& [name, spelling] : found->second.spellings) {
    const auto column = std::ranges::find(layout.columns, name, &Column::name);
    const auto index = static_cast<std::size_t>(column - layout.columns.begin());
    spelling |= column == layout.columns.end() ? kIrregular : spelling_of(row[index].value_or(""));
  }
}

}  // namespace flexi::connectors::mysql::changes
