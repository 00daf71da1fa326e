// SPDX-License-Identifier: Apache-2.0
// `create=yes` for rows. Only columns that it has created are widened.

#include <optional>
#include <vector>

#include "connectors/sqlite/destination.hpp"
#include "connectors/sqlite/migration.hpp"
#include "runtime/text/cell_format.hpp"
#include "tables/inference.hpp"
#include "tables/parsed_schemas.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

using tables::InferredType;

namespace {

Column inferred_column(const std::string& name, const InferredType& inferred) {
  return inferred.type == tables::Type::other ? Column::of(name, "")
                                              : Column::like({.name = name, .type = inferred.type}, "");
}

/// The table that some rows need.
class TablePlan {
 public:
  TablePlan(Table& table, CatalogEntry& entry) : table_(table), entry_(entry) {
    for (const auto& column : table.columns) {
      auto& state = states_.emplace_back();
      const auto found = entry.inferred.find(column.name);
      if (found == entry.inferred.end()) continue;
      state.follows_schema = found->second.empty();
      if (const auto type = InferredType::parse(found->second);
          type && inferred_column("", *type).declared == column.declared)
        state = {.stored = *type, .wanted = type};
    }
  }

  bool has_changed() const { return has_changed_; }

  void add_text_column(const std::string& name) {
    if (!table_.find_similar(name)) add(Column::of(name, "TEXT"), {});
  }

  void take(const runtime::JsonMember& field, const tables::Schema* schema, bool is_cell,
            const runtime::CellOptions& cells) {
    const auto* source = schema ? schema->find(field.name) : nullptr;
    const auto* found = table_.find_similar(field.name);
    if (!found && field.name.find('\0') != field.name.npos) return;
    if (!found && source) add(Column::like(*source, schema->engine), {.follows_schema = true});
    else if (!found) add(Column::of(std::string(field.name), ""), {.wanted = InferredType()});
    const auto index = found ? static_cast<std::size_t>(found - table_.columns.data()) : states_.size() - 1;
    auto& column = table_.columns[index];
    auto& state = states_[index];
    if (state.wanted) widen(column, state, tables::infer_value(field, is_cell, cells).type);
    if (!state.follows_schema || !source || source->type == column.hint || schema->engine == kEngine) return;
    if (column.affinity == Affinity::text || column.affinity == Affinity::none) return;
    const auto wider = Column::like(*source, schema->engine);
    if (wider.affinity == column.affinity) return;
    column = Column::of(column.name, wider.declared);
    has_changed_ = true;
  }

 private:
  struct State {
    InferredType stored{};
    std::optional<InferredType> wanted{};  ///< none: its type is not inferred
    bool follows_schema = false;
  };

  void add(Column column, State state) {
    entry_.inferred[column.name] = state.wanted ? state.wanted->str() : "";
    table_.columns.push_back(std::move(column));
    states_.push_back(std::move(state));
    has_changed_ = true;
  }

  void widen(Column& column, State& state, InferredType value) {
    value.layout.clear();  // times are stored as their text
    const auto wider = tables::widened(*state.wanted, value);
    if (wider == state.wanted || !tables::can_widen(state.stored, wider)) return;
    state.wanted = wider;
    column = inferred_column(column.name, wider);
    entry_.inferred[column.name] = wider.str();
    has_changed_ = true;
  }

  Table& table_;
  CatalogEntry& entry_;
  std::vector<State> states_;
  bool has_changed_ = false;
};

}  // namespace

Result<bool> fit_table_to_rows(Session& session, const WriteOptions& options, std::span<const core::Outgoing> records) {
  FLEXI_TRY(auto table, Table::describe(session, options.table));
  FLEXI_TRY(auto entry, CatalogEntry::load(session, table));
  TablePlan plan(table, entry);
  runtime::JsonMembers parser;
  tables::ParsedSchemas schemas;
  if (!options.payload.empty()) plan.add_text_column(options.payload);
  for (const auto& outgoing : records) {
    if (!options.payload.empty() || !parser.parse(outgoing.record.value_bytes())) continue;
    FLEXI_TRY(const auto* schema, schemas.get(outgoing.schema));
    const auto cells = runtime::with_cell_format(options.cells, outgoing.cell_format);
    for (const auto& field : parser.members()) plan.take(field, schema, outgoing.is_csv_row, cells);
  }
  if (!plan.has_changed()) return false;
  if (!table.exists()) {
    table.key = runtime::parse_list(options.upsert);
    if (table.key.empty() && options.id != WriteOptions::kDefaultId && options.id != "none")
      plan.add_text_column(table.key.emplace_back(options.id));
    for (const auto& name : table.key)
      if (!table.find(name)) return false;
  }
  FLEXI_TRY(migrate_table(session, table));
  FLEXI_TRY(entry.save(session, table.name));
  return true;
}

}  // namespace flexi::connectors::sqlite
