// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/rename_guard.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <vector>

#include "expressions/change_view.hpp"
#include "tables/control_event.hpp"
#include "tables/schema.hpp"
#include "tables/structure/structure.hpp"

namespace flexi::apps {

namespace {

class RenameGuard {
 public:
  explicit RenameGuard(const steps::Chain& chain)
      : masked_(chain.row_effects().written_columns), uses_(chain.table_uses()) {
    masked_.insert(chain.row_effects().removed_columns.begin(), chain.row_effects().removed_columns.end());
    masked_.erase("");  // the whole row
    named_ = masked_;
    for (const auto& column : chain.read_columns()) named_.insert(column.name);
    watched_ = named_;
    for (auto& [table, use] : uses_) {
      use.named.erase("");
      watched_.insert(use.named.begin(), use.named.end());
    }
  }

  bool names_columns() const { return !watched_.empty(); }

  core::Result<std::size_t> check(std::span<const core::Entry> inputs, std::string& checkpoint) {
    FLEXI_TRY(load(checkpoint));
    for (std::size_t i = 0; i < inputs.size(); ++i) {
      auto table = inputs[i].is_control ? changed_definition(inputs[i]) : changed_row(inputs[i]);
      if (!table) continue;
      if (i > 0) return i;
      FLEXI_TRY(check_columns(*table));
      FLEXI_TRY(check_ruled_table(*table));
      if (inputs[i].is_control) {
        FLEXI_TRY(check_new_table(*table));
        FLEXI_TRY(check_generated_columns(table->table, inputs[i]));
      }
      tables_[table->table] = *table;
      checkpoint.clear();
      for (const auto& [name, each] : tables_) checkpoint += each.str() + "\n";
      loaded_ = checkpoint;
    }
    return inputs.size();
  }

 private:
  using Schema = tables::Schema;

  core::Result<void> load(const std::string& checkpoint) {
    if (checkpoint == loaded_) return core::ok();
    std::map<std::string, Schema> stored;
    std::istringstream lines(checkpoint);
    for (std::string line; std::getline(lines, line);) {
      FLEXI_TRY(const auto table, Schema::parse(line));
      stored[table.table] = table;
    }
    tables_ = std::move(stored);
    loaded_ = checkpoint;
    return core::ok();
  }

  const Schema* known_table(const std::string& name) const {
    const auto found = tables_.find(name);
    return found == tables_.end() ? nullptr : &found->second;
  }

  bool has_settled() const { return tables_.contains(""); }

  bool is_watched(const std::string& table, const auto& columns) const {
    if (uses_.contains(table)) return true;
    return std::ranges::any_of(columns, [this](const auto& column) { return watched_.contains(column.name); });
  }

  /// @return none if the checkpoint needs no change
  std::optional<Schema> changed_definition(const core::Entry& control) const {
    if (!uses_.empty() && !has_settled()) {
      const auto event = tables::ControlEvent::of({.record = control.record, .schema = control.schema});
      if (event && event.value().kind == tables::ControlEvent::Kind::settled) return Schema();
    }
    const auto parsed = Schema::parse(control.schema);
    if (!parsed || !parsed.value().document.empty()) return std::nullopt;
    const auto& definition = parsed.value();
    Schema table{.engine = definition.engine, .table = tables::display_name(definition.schema, definition.table)};
    for (const auto& column : definition.columns)
      if (column.generated.empty()) table.columns.push_back({.name = column.name, .number = column.number});
    const auto* known = known_table(table.table);
    if (table.table.empty()) return std::nullopt;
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
    if (std::ranges::equal(members, table.columns, {}, &expressions::Member::name, &tables::Column::name)) return true;
    return std::ranges::all_of(members, [&table](const auto& member) { return table.find(member.name) != nullptr; });
  }

  /// The columns that may now hold the values of `column`, which is one of `former`.
  static std::vector<std::string> successors(const tables::Column& column, const Schema& former, const Schema& table) {
    const auto numbered = std::ranges::find(table.columns, column.number, &tables::Column::number);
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

  core::Result<void> check_columns(const Schema& table) const {
    const auto* former = known_table(table.table);
    if (!former) return core::ok();
    for (const auto& column : former->columns) {
      if (!named_.contains(column.name)) continue;
      const auto& handled = masked_.contains(column.name) ? masked_ : named_;
      for (const auto& name : successors(column, *former, table))
        if (!handled.contains(name)) return refusal(table.table, column.name, name);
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
  core::Result<void> check_generated_columns(const std::string& name, const core::Entry& control) const {
    if (!uses_.contains(name)) return core::ok();
    const auto& masked = uses_.at(name).masked;
    FLEXI_TRY(const auto table, Schema::parse(control.schema));
    for (const auto& rule : tables::Structure::of(table).rules) {
      if (rule.kind != tables::Rule::Kind::computed || rule.columns.empty() || masked.contains(rule.columns.front()))
        continue;
      for (const auto& token : rule.expression) {
        const auto* input = tables::find_in_any_case(table, token.text);
        if (input && token.kind != tables::DdlToken::Kind::string && masked.contains(input->name))
          return core::conflict("table " + name + ": the generated column " + rule.columns.front() +
                                " would reveal the masked column " + input->name +
                                ". Changes wait until it has its own mask, which may set it to NULL or to itself");
      }
    }
    return core::ok();
  }

  /// A renamed table arrives as a new one.
  core::Result<void> check_new_table(const Schema& table) const {
    if (!has_settled() || known_table(table.table) || uses_.contains(table.table)) return core::ok();
    for (const auto& [name, use] : uses_) {
      const auto* ruled = known_table(name);
      constexpr auto kName = &tables::Column::name;
      if (ruled && std::ranges::equal(ruled->columns, table.columns, {}, kName, kName))
        return core::conflict("the new table " + table.table + " has the columns of " + name +
                              ", but not its masks and filters. Changes wait until it has its own (to copy it as it "
                              "is, give it the filter " +
                              table.table + ":true)");
    }
    return core::ok();
  }

  static core::Error refusal(const std::string& table, const std::string& former_name, const std::string& name) {
    const auto shown = expressions::excerpt(name);
    return core::conflict("table " + table + ": the column " + expressions::excerpt(former_name) +
                          " seems to have been renamed to " + shown +
                          ", which the steps would not mask or filter. Changes wait until the steps use the new name "
                          "(to copy " +
                          shown + " as it is, add a step that sets it to itself)");
  }

  std::set<std::string, std::less<>> masked_, named_;
  std::set<std::string, std::less<>> watched_;  ///< also those of table steps
  steps::TableUses uses_;
  std::string loaded_;  ///< the checkpoint that tables_ holds
  std::map<std::string, Schema> tables_;
  expressions::Arena arena_{64 << 10};
};

}  // namespace

pipeline::DestinationSpec::InputCheck make_rename_guard(const steps::Chain& chain) {
  const auto guard = std::make_shared<RenameGuard>(chain);
  if (!guard->names_columns()) return nullptr;
  return std::bind_front(&RenameGuard::check, guard);
}

}  // namespace flexi::apps
