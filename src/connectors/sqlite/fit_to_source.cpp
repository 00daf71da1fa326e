// SPDX-License-Identifier: Apache-2.0
// `create=yes` for mirrors. A flow that does not own its table only adds columns.

#include <algorithm>
#include <utility>
#include <vector>

#include "connectors/sqlite/destination.hpp"
#include "connectors/sqlite/migration.hpp"
#include "tables/column_renames.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

using tables::Schema;

namespace {

Result<void> follow_renames(Session& session, const Table& table, Schema& before, const Schema& now, bool is_cleared) {
  const auto renames = tables::plan_renames(before, now, is_cleared, [&table](std::string_view name) {
    return table.find(name) != nullptr;
  });
  // In two steps, because columns may swap their names.
  for (std::size_t i = 0; i < renames.size(); ++i) {
    FLEXI_TRY(rename_column(session, table.name, renames[i].first, "flexiconnect_renamed" + std::to_string(i)));
  }
  for (std::size_t i = 0; i < renames.size(); ++i) {
    FLEXI_TRY(rename_column(session, table.name, "flexiconnect_renamed" + std::to_string(i), renames[i].second));
  }
  return core::ok();
}

Result<Table> table_for(Table table, const Schema& source, bool may_retype) {
  for (const auto& column : source.columns) {
    if (!column.generated.empty() && std::ranges::count(source.key, column.name) == 0) continue;
    if (std::ranges::count_if(source.columns, [&column](auto& other) {
          return is_same_name(other.name, column.name);
        }) > 1)
      return core::unavailable("SQLite ignores case, so two columns are named " + quoted_name(column.name) +
                               ": rename one or exclude the table, and restart the mirror");
    auto wanted = Column::like(column, source.engine);
    // As the key, INTEGER would be the row id, which takes nothing else.
    if (source.key == std::vector{column.name} && column.type != tables::Type::integer &&
        is_same_name(wanted.declared, "INTEGER"))
      wanted.declared = "INT";
    if (const auto* found = table.find(column.name); !found) table.columns.push_back(std::move(wanted));
    else if (may_retype) table.columns[static_cast<std::size_t>(found - table.columns.data())] = std::move(wanted);
  }
  if (may_retype) table.key = source.key;
  return table;
}

/// @return whether the table is empty afterwards
Result<bool> claim_for_snapshot(Session& session, const Table& table, const Schema& source, const std::string& flow,
                                const tables::ClearOptions& options, tables::Ownership& ownership) {
  FLEXI_TRY(const bool is_filled, table.exists() ? has_rows(session, table.name) : false);
  if (is_filled && source.key.empty() && options.never_clears() &&
      (ownership.owner == flow || ownership.other_writer == flow))
    return core::unavailable("it has no key, so a new snapshot would repeat its rows. To fix it: DELETE FROM " +
                             quoted_name(table.name));
  FLEXI_TRY(const bool clears, tables::claim_table("it", flow, !is_filled, options, ownership));
  FLEXI_TRY(clears ? session.execute("DELETE FROM " + quoted_name(table.name)) : core::ok());
  return clears || !is_filled;
}

}  // namespace

Result<void> fit_table_to_source(Session& session, const WriteOptions& options, const std::string& name,
                                 const tables::ControlEvent& event, std::string_view action,
                                 const drivers::changes::DivergenceDetector& divergence) {
  const auto& source = event.definition;
  const auto flow = tables::owner_name(action, source);
  FLEXI_TRY(auto table, Table::describe(session, name));
  FLEXI_TRY(auto entry, CatalogEntry::load(session, table));
  bool is_cleared = false;
  if (event.kind == tables::ControlEvent::Kind::snapshot) {
    FLEXI_TRY(is_cleared, claim_for_snapshot(session, table, source, flow, options.clear, entry.ownership));
  } else if (!table.exists()) {
    return core::unavailable(
        drivers::changes::with_restart_advice("it is missing, and only a snapshot can create it with all its rows:"));
  }
  const bool is_same_source = tables::owner_name(action, entry.definition) == flow;
  const bool leads = entry.ownership.owner == flow || is_same_source || entry.definition.columns.empty();
  if (is_same_source) {
    FLEXI_TRY(follow_renames(session, table, entry.definition, source, is_cleared));
    FLEXI_TRY(table, Table::describe(session, name));
  }
  FLEXI_TRY(auto wanted, table_for(table, source, leads));
  if (!options.document.empty() && !wanted.find(options.document))
    wanted.columns.push_back(Column::like({.name = options.document, .type = tables::Type::json}, ""));
  FLEXI_TRY(migrate_table(session, std::move(wanted)));
  for (const auto& column : entry.definition.columns)
    if (is_same_source && column.number != -1 && !source.find(column.name) && table.find(column.name))
      divergence.note_dropped_column(name, column.name);
  for (const auto& column : source.columns)
    if (!column.generated.empty() && !table.find(column.name)) divergence.note_omitted_column(name, column.name);
  if (leads) entry.definition = tables::with_dropped_columns(source, entry.definition);
  return entry.save(session, name);
}

}  // namespace flexi::connectors::sqlite
