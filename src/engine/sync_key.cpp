// SPDX-License-Identifier: Apache-2.0
#include "engine/sync_key.hpp"

#include <algorithm>
#include <set>

#include "engine/field_edits.hpp"
#include "rows/broken_json.hpp"
#include "rows/row_parser.hpp"
#include "tables/known_names.hpp"
#include "tables/similar_name.hpp"

namespace flexi::engine {

using core::Result;
using tables::TableDefinition;

namespace {

/// The fields of the first rows, as if they were columns.
Result<TableDefinition> first_fields(rows::RowSpool& rows) {
  constexpr std::size_t kMaxRows = 100;
  constexpr auto kNoFields = "it is not a row with named fields (for CSV, add ?format=csv to the source)";
  std::set<std::string> names;
  rows::RowParser parser;
  const auto collect = [&](std::span<const rows::Row> records) -> Result<void> {
    for (const auto& input : records.first(std::min(records.size(), kMaxRows))) {
      if (!parser.parse(input)) {
        const auto error = rows::unless_broken_json(input, core::invalid_argument(kNoFields));
        return core::invalid_argument(rows.locate(input.number) + ": " + error.message);
      }
      for (const auto& field : parser.members()) names.emplace(field.name);
    }
    return core::ok();
  };
  FLEXI_TRY(rows.visit_first(collect));
  TableDefinition fields{.name = {}};
  for (const auto& name : names) fields.columns.push_back({.name = name});
  return fields;
}

TableDefinition definition_of(const tables::SyncSurvey& survey) {
  if (survey.definition) return *survey.definition;
  TableDefinition table{.name = {}};
  for (const auto& name : survey.columns) table.columns.push_back({.name = name});
  return table;
}

/// The column comes first, so that the key's index finds the partition.
/// @param stored_key by which the table tells its rows apart
Result<Names> with_partition_column(Names key, const Names& stored_key, const std::string& column) {
  const auto is_column = std::bind_front(is_same_field, column);
  if (!stored_key.empty() && std::ranges::none_of(stored_key, is_column))
    return core::conflict("its key (" + tables::comma_separated(stored_key) + ") lacks the column \"" + column +
                          "\", so one partition would overwrite another. Add the column to the table and its key, or "
                          "load the partitions into a new table");
  if (!key.empty() && std::ranges::none_of(key, is_column)) key.insert(key.begin(), column);
  return key;
}

core::Error lost_key_error(const std::string& column, const tables::SyncState& last) {
  if (is_same_field(column, last.partition_column))
    return core::conflict("it has rows of runs with --partition " + column + "=VALUE: add that flag");
  return core::conflict("the rows no longer have \"" + column +
                        "\", which is in this table's primary key. If that column was renamed, rename it here too. "
                        "Otherwise drop the table, and the next run creates it with the new key");
}

}  // namespace

Result<Names> choose_key(const TableRun& run, const Names& own_columns, tables::TableSink::Traits sink,
                         const SyncOptions& options) {
  const auto table = definition_of(run.survey);
  const auto& primary_key = run.survey.primary_key;
  FLEXI_TRY(auto fields, first_fields(*run.rows));
  if (!fields.exists()) fields = table;
  if (!fields.exists()) return Names();
  const auto is_given = [&](const std::string& name) {
    const auto* column = table.find(name);
    const auto fills_it = [&](const tables::TargetColumn& field) {
      return table.column_of(field.name, true) == column;
    };
    return fields.find_similar(name) || (column && std::ranges::any_of(fields.columns, fills_it));
  };
  const auto& last_key = run.survey.state.key;
  const bool has_primary_key = !primary_key.empty() && std::ranges::all_of(primary_key, is_given);
  const auto as_stored = [&](Names names) {
    if (sink.omits_partition_column) std::erase_if(names, std::bind_front(is_same_field, options.partition.column));
    return names;
  };
  const auto source_key = as_stored(run.source_key);
  Names key;
  if (run.key) key = as_stored(*run.key);
  else if (has_primary_key) key = primary_key;
  else if (source_key.empty() && table.exists() && std::ranges::all_of(last_key, is_given)) key = last_key;
  else if (std::ranges::all_of(source_key, is_given)) key = source_key;
  if (const auto unknown = std::ranges::find_if_not(key, is_given); unknown != key.end()) {
    std::set<std::string> names;
    for (const auto& field : fields.columns) names.insert(field.name);
    return core::invalid_argument("--key names \"" + *unknown + "\", which the rows do not have" +
                                  tables::known_columns(*unknown, names));
  }
  // It would get NULL, which the table refuses or replaces with new numbers.
  const auto is_lost = [&](const std::string& name) {
    return tables::has_name(own_columns, name) && !tables::has_name(run.survey.state.missing, name) && !is_given(name);
  };
  const auto lost = std::ranges::find_if(primary_key, is_lost);
  if (lost != primary_key.end() && !(options.is_forced && key.empty())) return lost_key_error(*lost, run.survey.state);
  if (key.empty() && options.keeps_rows) return core::invalid_argument("--keep needs a key: add --key COLUMN");
  if (key.empty() && run.keeps_rows())
    return core::conflict("without a key, it cannot keep the rows that the source has deleted. Add --key COLUMN, or "
                          "run once without --cursor to replace all rows");
  if (!run.state.adds_partition || sink.omits_partition_column) return key;
  const auto& stored_key = has_primary_key ? primary_key : last_key;
  return with_partition_column(key, run.survey.exists ? stored_key : Names(), options.partition.column);
}

}  // namespace flexi::engine
