// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/rename_guard.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "apps/flows/mirrors/copied_tables.hpp"
#include "expressions/change_view.hpp"
#include "tables/masks/column_patterns.hpp"
#include "tables/schema.hpp"
#include "tables/structure/structure.hpp"

namespace flexi::apps {

namespace {

class RenameGuard {
 public:
  explicit RenameGuard(MaskSurvey survey) : survey_(std::move(survey)), watched_(named_) {
    for (const auto& [table, use] : uses_) watched_.insert(use.named.begin(), use.named.end());
  }

  core::Result<std::size_t> check(std::span<const core::Entry> inputs, std::string& checkpoint) {
    FLEXI_TRY(load(checkpoint));
    FLEXI_TRY(begin(checkpoint));
    for (std::size_t i = 0; i < inputs.size(); ++i) {
      const auto definition = definition_in(inputs[i]);
      const auto table = inputs[i].is_control ? changed_definition(definition) : changed_row(inputs[i]);
      if (table && i > 0) return i;
      FLEXI_TRY(table ? check_renames(*table, definition) : core::ok());
      if (!table && !definition) continue;
      const bool may_inherit = !definition || has_parent(*definition);
      const auto surveyed =
          survey_.check_later(outline_of(definition ? *definition : *table), may_inherit && !uses_.empty(), tables_);
      if (!surveyed && i > 0) return i;
      if (!surveyed) return surveyed.error();
      if (!table) continue;
      tables_[table->table] = *table;
      save(checkpoint);
    }
    return inputs.size();
  }

 private:
  using Schema = rows::Schema;

  core::Result<void> load(const std::string& checkpoint) {
    if (checkpoint == loaded_) return core::ok();
    FLEXI_TRY(tables_, parse_table_lines(checkpoint));
    loaded_ = checkpoint;
    return core::ok();
  }

  void save(std::string& checkpoint) {
    loaded_ = format_table_lines(tables_);
    checkpoint = loaded_;
  }

  core::Result<void> begin(std::string& checkpoint) {
    if (uses_.empty() && !survey_.rules().hides_values()) return begin_without_table_steps();
    if (tables_.contains("")) return core::ok();
    // A flow that has run without that line has already begun to copy its tables.
    FLEXI_TRY(const auto selected, tables_.empty() ? survey_.check_all({}) : survey_.read_sources());
    for (const auto& [name, table] : selected)
      if (uses_.contains(name)) remember(table);
    for (const auto& [name, table] : selected)
      if (is_watched(name, table.columns)) remember(table);
    tables_[""] = Schema();
    save(checkpoint);
    return core::ok();
  }

  core::Result<void> begin_without_table_steps() {
    if (has_surveyed_ || !tables_.empty()) return core::ok();
    // The checkpoint may stay empty, and a backlog must not wait for its source after each start.
    if (const auto surveyed = survey_.check_all({}); !surveyed && survey_.read_sources()) return surveyed.error();
    has_surveyed_ = true;
    return core::ok();
  }

  /// Without an engine, so that its first definition is checked too.
  void remember(const Schema& outline) {
    Schema table{.table = outline.table};
    for (const auto& column : outline.columns)
      if (column.generated.empty()) table.columns.push_back({.name = column.name});
    tables_.emplace(outline.table, std::move(table));
  }

  const Schema* known_table(const std::string& name) const {
    const auto found = tables_.find(name);
    return found == tables_.end() ? nullptr : &found->second;
  }

  bool is_watched(const std::string& table, const auto& columns) const {
    if (uses_.contains(table)) return true;
    // A filter such as `false` names no column.
    for (const auto& [name, use] : uses_) {
      const auto* ruled = use.named.empty() ? known_table(name) : nullptr;
      if (ruled && std::ranges::all_of(columns, [ruled](const auto& column) { return ruled->find(column.name); }))
        return true;
    }
    return std::ranges::any_of(columns, [this](const auto& column) {
      return tables::find_column_rule(watched_, column.name) != nullptr;
    });
  }

  static std::optional<Schema> definition_in(const core::Entry& input) {
    if (!input.is_control) return std::nullopt;
    auto parsed = Schema::parse(input.schema);
    if (!parsed || parsed.value().table.empty()) return std::nullopt;
    return std::move(parsed).value();
  }

  /// @return none if the checkpoint needs no change
  std::optional<Schema> changed_definition(const std::optional<Schema>& sent) const {
    if (!sent || !sent->document.empty()) return std::nullopt;
    const auto& definition = *sent;
    Schema table{.engine = definition.engine, .table = tables::display_name(definition.schema, definition.table)};
    for (const auto& column : definition.columns)
      if (column.generated.empty()) table.columns.push_back({.name = column.name, .number = column.number});
    const auto* known = known_table(table.table);
    if (known ? *known == table : !is_watched(table.table, table.columns)) return std::nullopt;
    return table;
  }

  /// Only a mirror that creates its tables gets definitions.
  /// @return none if the checkpoint needs no change
  std::optional<Schema> changed_row(const core::Entry& input) {
    arena_.clear();
    expressions::Document event(input, "", arena_);
    const auto change = expressions::ChangeView::of(event);
    // The documents of a collection need not have the same fields.
    if (!change || !change->has_new_row() || change->source.find("collection")) return std::nullopt;
    const auto* known = known_table(change->table());
    const auto members = change->after.members();
    if (known ? has_columns(*known, members) : !is_watched(change->table(), members)) return std::nullopt;
    Schema table{.table = change->table()};
    for (const auto& member : members) table.columns.push_back({.name = std::string(member.name)});
    for (const auto name : expressions::event_names(event, "unchanged"))
      table.columns.push_back({.name = std::string(name)});
    return table;
  }

  static bool has_columns(const Schema& table, std::span<const expressions::Member> members) {
    if (std::ranges::equal(members, table.columns, {}, &expressions::Member::name, &rows::Column::name)) return true;
    return std::ranges::all_of(members, [&table](const auto& member) { return table.find(member.name) != nullptr; });
  }

  /// The columns that may now hold the values of `column`, which is one of `former`.
  static std::vector<std::string> successors(const rows::Column& column, const Schema& former, const Schema& table) {
    const auto numbered = std::ranges::find(table.columns, column.number, &rows::Column::number);
    const auto* namesake = table.find(column.name);
    if (column.number != 0 && numbered != table.columns.end()) {
      // A restored or reset source numbers its columns anew.
      const auto* other = former.find(numbered->name);
      const bool is_renumbered = namesake && other && namesake->number != other->number;
      return {is_renumbered ? column.name : numbered->name};
    }
    // SQLite has no numbers, but only appends columns. One that has moved towards the end is therefore a new one.
    const bool is_replaced =
        namesake && table.engine == "sqlite" && namesake - table.columns.data() > &column - former.columns.data();
    if (namesake && !is_replaced) return {column.name};
    std::vector<std::string> added;
    for (const auto& each : table.columns)
      if (!former.find(each.name)) added.push_back(each.name);
    return added;
  }

  core::Result<void> check_renames(const Schema& table, const std::optional<Schema>& definition) const {
    FLEXI_TRY(check_columns(table));
    FLEXI_TRY(check_ruled_table(table));
    if (!definition) return core::ok();
    FLEXI_TRY(survey_.coverage().check_unique_columns(table.table, *definition));
    return check_generated_columns(table.table, *definition);
  }

  bool has_own_mask(const std::string& table, const std::string& column) const {
    return uses_.contains(table) && uses_.at(table).masked.contains(column);
  }

  core::Result<void> check_columns(const Schema& table) const {
    const auto* former = known_table(table.table);
    if (!former) return core::ok();
    for (const auto& column : former->columns) {
      if (!named_.contains(column.name)) continue;
      const auto& handled = masked_.contains(column.name) ? masked_ : named_;
      for (const auto& name : successors(column, *former, table))
        if (!handled.contains(name) && !has_own_mask(table.table, name))
          return renamed_column_error(table.table, column.name, name);
    }
    return core::ok();
  }

  /// Against the table's own masks and filters.
  core::Result<void> check_ruled_table(const Schema& table) const {
    const auto found = uses_.find(table.table);
    if (found == uses_.end()) return core::ok();
    const auto& use = found->second;
    const auto* former = known_table(table.table);
    for (const auto& name : use.named) {
      const auto& handled = use.masked.contains(name) ? use.masked : use.named;
      bool is_covered = table.find(name) != nullptr;
      if (const auto* column = former ? former->find(name) : nullptr)
        for (const auto& successor : successors(*column, *former, table)) is_covered &= handled.contains(successor);
      if (!is_covered)
        return core::conflict("table " + table.table + ": the column " + expressions::excerpt(name) +
                              ", which a mask or filter names, was renamed or dropped. Changes wait until you correct "
                              "the masks and filters, and copy the mirror again with --restart");
    }
    return core::ok();
  }

  /// MySQL and SQLite send the values of generated columns, which they compute from the unmasked row.
  core::Result<void> check_generated_columns(const std::string& name, const Schema& table) const {
    auto masked = survey_.coverage().common.masked;
    if (uses_.contains(name)) masked.insert(uses_.at(name).masked.begin(), uses_.at(name).masked.end());
    if (masked.empty()) return core::ok();
    const auto is_masked = [&masked](const std::string& column) { return tables::find_column_rule(masked, column); };
    for (const auto& rule : tables::Structure::of(table).rules) {
      if (rule.kind != tables::Rule::Kind::computed || rule.columns.empty() || is_masked(rule.columns.front()))
        continue;
      for (const auto& token : rule.expression) {
        const auto* input = tables::find_in_any_case(table, token.text);
        if (input && token.kind != tables::DdlToken::Kind::string && is_masked(input->name))
          return core::conflict("table " + name + ": the generated column " + rule.columns.front() +
                                " would reveal the masked column " + input->name +
                                ". Changes wait until it has its own mask, which may set it to NULL or to itself");
      }
    }
    return core::ok();
  }

  MaskSurvey survey_;
  const MaskCoverage::Names& masked_ = survey_.coverage().masked;
  const MaskCoverage::Names& named_ = survey_.coverage().named;
  const steps::TableUses& uses_ = survey_.coverage().uses;
  MaskCoverage::Names watched_;  ///< also those of table steps
  bool has_surveyed_ = false;
  std::string loaded_;  ///< the checkpoint that tables_ holds
  TablesByName tables_;
  expressions::Arena arena_{64 << 10};
};

}  // namespace

pipeline::DestinationSpec::InputCheck make_rename_guard(MaskSurvey survey) {
  if (survey.coverage().empty()) return nullptr;
  return std::bind_front(&RenameGuard::check, std::make_shared<RenameGuard>(std::move(survey)));
}

}  // namespace flexi::apps
