// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/table_diff.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "tables/sync/unequal_rows.hpp"

namespace flexi::tables {

using core::Result;

namespace {

// The values of the column flexiconnect_fate.
constexpr const char *kUpdatedRow = "0", *kNewRow = "1", *kSupersededRow = "2";

std::string has_fate(const char* fate) { return std::string("flexiconnect_fate = ") + fate; }

std::string select_count(const std::string& table) { return "(SELECT count(*) FROM " + table + ")"; }

}  // namespace

std::string TableDiff::same_key() const {
  auto sql = tables_.condition;
  for (const auto* column : tables_.key)
    sql += (sql.empty() ? "" : " AND ") + session_.dialect.matches(*column, session_.store.quote(column->name));
  return sql;
}

std::string TableDiff::is_gone() const {
  const auto if_own = is_own().empty() ? "" : is_own() + " AND ";
  if (tables_.key.empty()) return if_own + "true";
  const auto is_in = [this](const std::string& other) {
    return "EXISTS (SELECT 1 FROM " + other + " AS s WHERE " + same_key() + ")";
  };
  const auto is_not_staged =
      if_own + "NOT " + is_in(tables_.source_keys.empty() ? tables_.staged : tables_.source_keys);
  return tables_.candidates.empty() ? is_not_staged : is_in(tables_.candidates) + " AND " + is_not_staged;
}

std::string TableDiff::differs(const TargetColumn& column) const {
  const auto name = session_.store.quote(column.name);
  return &column == tables_.stamp ? "(t." + name + " IS NULL)" : "(" + session_.dialect.differs(column, name) + ")";
}

/// Branches of a CASE that give 1. A chain of ORs would be nested too deeply for a wide table.
std::string TableDiff::if_any_differs() const {
  std::string branches;
  for (const auto* column : tables_.columns) branches += " WHEN " + differs(*column) + " THEN 1";
  return branches;
}

/// For columns_to_update(): a digit for each column, which is 1 if it differs.
std::string TableDiff::select_flags() const {
  if (!session_.dialect.rewrites_assigned_columns()) return {};
  Names flags;
  for (const auto* column : tables_.columns)
    flags.push_back("CASE WHEN " + differs(*column) + " THEN '1' ELSE '0' END");
  return ", concat(" + comma_separated(flags) + ") AS flexiconnect_flags";
}

std::string TableDiff::create_changed_rows() {
  has_changed_rows_ = true;
  return session_.dialect.create_temporary(changed_rows(), tables_.staged);
}

Names TableDiff::compared_names() const {
  auto selected = names_of_key(tables_.columns);
  for (const auto* column : tables_.key)
    if (!has_name(selected, column->name)) selected.push_back(column->name);
  return selected;
}

std::string TableDiff::select_changed_rows() const {
  const auto selected = compared_names();
  const auto if_new = "CASE WHEN t." + session_.store.quote(tables_.key.front()->name) + " IS NULL THEN ";
  auto fate = if_new + kNewRow;
  if (tables_.version) {
    const auto name = session_.store.quote(tables_.version->name);
    fate += " WHEN " + session_.dialect.is_newer(*tables_.version, name) + " OR (s." + name + " IS NULL AND t." + name +
            " IS NOT NULL) THEN " + kSupersededRow;
  }
  fate += std::string(" ELSE ") + kUpdatedRow + " END";
  const auto elsewhere =
      tables_.partition.empty() ? "0" : if_new + "0 WHEN " + tables_.partition + " THEN 0 ELSE 1 END";
  const auto if_changed = if_new + "1" + if_any_differs();
  return "SELECT " + session_.quoted(selected, "s.") + ", " + fate + " AS flexiconnect_fate, " + elsewhere +
         " AS flexiconnect_elsewhere" + select_flags() + " FROM " + tables_.staged + " AS s LEFT JOIN " +
         tables_.table + " AS t ON " + same_key() + " WHERE " + if_changed + " ELSE 0 END = 1";
}

Result<bool> TableDiff::has_equal_rows() {
  auto compared = tables_.columns;
  std::erase(compared, tables_.stamp);
  if (compared.empty()) return false;
  auto identity = session_.dialect.row_identity(compared);
  if (tables_.stamp) identity.push_back("(" + session_.store.quote(tables_.stamp->name) + " IS NULL)");
  FLEXI_TRY(const bool differ,
            session_.exists(unequal_rows(identity, own_rows_of(tables_.table, is_own()), tables_.staged)));
  return !differ;
}

Result<bool> TableDiff::has_staged_rows(bool has_index) {
  if (tables_.key.empty()) return has_equal_rows();
  const auto written = fmt::format("({}) AS c WHERE NOT {}", select_changed_rows(), has_fate(kSupersededRow));
  if (has_index) {
    FLEXI_TRY(const bool differs, session_.exists(written));
    return !differs;
  }
  FLEXI_TRY(const auto count, session_.count(written));
  return count == 0;
}

Result<void> TableDiff::compare(Comparison& comparison) {
  auto& changes = comparison.changes;
  changes.inserted = comparison.new_rows;
  if (comparison.new_rows == 0) return core::ok();
  auto is_equal = tables_.is_equal;
  if (tables_.key.empty() && !is_equal.has_value()) {
    FLEXI_TRY(is_equal, comparison.old_rows == comparison.new_rows ? has_equal_rows() : false);
  }
  if (is_equal == true && !tables_.version) {
    changes.unchanged = std::exchange(changes.inserted, 0);
    return core::ok();
  }
  if (tables_.key.empty()) return core::ok();
  FLEXI_TRY(is_equal == true ? core::ok() : session_.defer(create_changed_rows() + select_changed_rows()));
  const auto changed = has_changed_rows_ ? changed_rows() : fmt::format("({}) AS changed", select_changed_rows());
  const std::string is_elsewhere = "flexiconnect_elsewhere = 1";
  Names counted{has_fate(kNewRow), has_fate(kUpdatedRow), has_fate(kSupersededRow), is_elsewhere,
                both_conditions(is_elsewhere, has_fate(kUpdatedRow))};
  for (auto& condition : counted) condition = "count(CASE WHEN " + condition + " THEN 1 END)";
  FLEXI_TRY(const auto counts, session_.numbers(counted, changed));
  changes.inserted = counts[0];
  changes.updated = counts[1];
  changes.superseded = counts[2];
  changes.unchanged = comparison.new_rows - changes.inserted - changes.updated - changes.superseded;
  comparison.matched_elsewhere = counts[3];
  comparison.moved = counts[4];
  return core::ok();
}

Result<void> TableDiff::compare_by_updating(Comparison& comparison) {
  auto& dialect = session_.dialect;
  Names assignments;
  for (const auto* column : tables_.columns)
    assignments.push_back(dialect.assignment(session_.store.quote(column->name)));
  const auto update = dialect.update_from(tables_.table, tables_.staged, comma_separated(assignments)) + " WHERE " +
                      same_key() + " AND CASE" + if_any_differs() + " ELSE 0 END = 1";
  const auto unused = tables_.staged + "_unused";
  FLEXI_TRY(session_.defer(dialect.create_temporary(unused, tables_.staged) +
                           dialect.select_unused(update, tables_.staged)));
  const auto is_stored = "EXISTS (SELECT 1 FROM " + tables_.table + " AS t WHERE " + same_key() + ")";
  FLEXI_TRY(session_.defer(create_changed_rows() + "SELECT s.*, " + kNewRow + " AS flexiconnect_fate FROM " + unused +
                           " AS s WHERE NOT " + is_stored));
  FLEXI_TRY(const auto counts, session_.numbers({select_count(unused), select_count(changed_rows())}));
  auto& changes = comparison.changes;
  changes.updated = comparison.new_rows - counts[0];
  changes.inserted = counts[1];
  changes.unchanged = counts[0] - counts[1];
  return core::ok();
}

Result<bool> TableDiff::has_loose_match() {
  std::string if_differs;
  for (const auto* column : tables_.key)
    if (column->rules.type == Type::text && session_.dialect.matches_loosely(*column))
      if_differs += " WHEN " + differs(*column) + " THEN 1";
  if (if_differs.empty()) return false;
  // A query for the first such row might scan the table, in the hope of finding one soon.
  FLEXI_TRY(const auto count, session_.count(tables_.staged + " AS s JOIN " + tables_.table + " AS t ON " + same_key() +
                                             " WHERE CASE" + if_differs + " ELSE 0 END = 1"));
  return count > 0;
}

Result<std::int64_t> TableDiff::count_gone() { return session_.count(tables_.table + " AS t WHERE " + is_gone()); }

Result<void> TableDiff::insert_new() {
  const auto columns = session_.quoted(names_of_key(tables_.columns));
  const auto rows = tables_.key.empty() ? tables_.staged : changed_rows() + " WHERE " + has_fate(kNewRow);
  return session_.execute("INSERT INTO " + tables_.table + " (" + columns + ") " + session_.dialect.insert_clause() +
                          " SELECT " + columns + " FROM " + rows);
}

/// A column that identifies rows is assigned only if it differs, as a key can in its case.
Result<bool> TableDiff::must_assign(const TargetColumn& column) {
  const auto refers_to_it = [&column](const Reference& each) { return has_name(each.parent_columns, column.name); };
  const bool is_key = std::ranges::count(tables_.key, &column) > 0;
  if (!is_key && !column.is_identity && std::ranges::none_of(tables_.references, refers_to_it)) return true;
  if (is_key && column.rules.type == Type::integer && !column.keeps_value_types) return false;
  const auto differing =
      changed_rows() + " AS s JOIN " + tables_.table + " AS t ON " + same_key() + " WHERE " + differs(column);
  for (const auto& reference : tables_.references) {
    if (!refers_to_it(reference)) continue;
    FLEXI_TRY(const bool would_cascade, session_.exists(differing + " AND " + reference.is_referred));
    if (would_cascade)
      return core::conflict("the source has other values in \"" + column.name + "\", to which the foreign key " +
                            reference.name + " refers: remove that field in a step, or make it the --key");
  }
  return session_.exists(differing);
}

/// Without those that no row changes, if that saves time.
Result<Key> TableDiff::columns_to_update() {
  if (!session_.dialect.rewrites_assigned_columns()) return tables_.columns;
  Names counts;
  while (counts.size() < tables_.columns.size())
    counts.push_back("count(nullif(substr(flexiconnect_flags, " + std::to_string(counts.size() + 1) + ", 1), '0'))");
  FLEXI_TRY(const auto changed, session_.numbers(counts, changed_rows() + " WHERE " + has_fate(kUpdatedRow)));
  Key columns;
  for (std::size_t i = 0; i < changed.size(); ++i)
    if (changed[i] > 0 || tables_.columns[i] == tables_.stamp) columns.push_back(tables_.columns[i]);
  return columns;
}

Result<void> TableDiff::update_changed() {
  FLEXI_TRY(session_.dialect.index_staging({.name = changed_rows(), .key = names_of_key(tables_.key)}));
  FLEXI_TRY(const auto columns, columns_to_update());
  Names assignments;
  for (const auto* column : columns) {
    FLEXI_TRY(const bool is_assigned, must_assign(*column));
    if (is_assigned) assignments.push_back(session_.dialect.assignment(session_.store.quote(column->name)));
  }
  FLEXI_TRY(session_.dialect.begin_update());
  return session_.execute(session_.dialect.update_from(tables_.table, changed_rows(), comma_separated(assignments)) +
                          " WHERE " + has_fate(kUpdatedRow) + " AND " + same_key());
}

Result<void> TableDiff::copy_unwritten_rows() {
  if (tables_.key.empty()) return core::ok();
  auto from = fmt::format("{} AS t", tables_.table), condition = is_own();
  if (has_changed_rows_) {
    from += fmt::format(" LEFT JOIN {} AS s ON {}", changed_rows(), same_key());
    condition = both_conditions(condition, fmt::format("coalesce(flexiconnect_fate, {0}) = {0}", kSupersededRow));
  }
  return session_.defer(fmt::format("{}SELECT {} FROM {} WHERE {}",
                                    session_.dialect.create_temporary(unwritten_rows(), tables_.staged),
                                    session_.quoted(compared_names(), "t."), from,
                                    condition.empty() ? "true" : condition));
}

/// Branches of a CASE that give the column's place.
std::string TableDiff::if_changed(const Checked& checked) const {
  std::string branches;
  for (std::size_t place = 0; const auto* column : checked.columns) {
    const bool checks_null = checked.checks_nulls && !column->is_identity;
    const auto has_value = checks_null ? "" : fmt::format("s.{} IS NOT NULL", session_.store.quote(column->name));
    branches += fmt::format(" WHEN {} THEN {}", both_conditions(has_value, differs(*column)), ++place);
  }
  return branches;
}

std::string TableDiff::find_changed_written(const Checked& checked) const {
  if (tables_.key.empty()) return "0";
  return fmt::format("(SELECT coalesce(min(CASE WHEN t.{} IS NULL THEN {} WHEN {} THEN NULL{} END), 0) FROM {} AS s "
                     "LEFT JOIN {} AS t ON {})",
                     session_.store.quote(tables_.key.front()->name), kLostKey, has_fate(kSupersededRow),
                     if_changed(checked), changed_rows(), tables_.table, same_key());
}

std::string TableDiff::find_changed_unwritten(const Checked& checked) const {
  return fmt::format("(SELECT coalesce(min(CASE{} END), 0) FROM {} AS s JOIN {} AS t ON {})", if_changed(checked),
                     unwritten_rows(), tables_.table, same_key());
}

Result<std::int64_t> TableDiff::limit_deletes(const std::string& parents, const Names& parent_key) {
  delete_limit_ = " AND EXISTS (SELECT 1 FROM " + parents + " AS p";
  for (std::size_t i = 0; i < parent_key.size(); ++i)
    delete_limit_ += (i == 0 ? " WHERE p." : " AND p.") + session_.store.quote(parent_key[i]) + " = t." +
                     session_.store.quote(tables_.key.at(i)->name);
  delete_limit_ += ')';
  return session_.count(tables_.table + " AS t WHERE " + is_gone() + delete_limit_);
}

Result<void> TableDiff::delete_unreferenced() {
  if (tables_.key.empty() && is_own().empty()) return session_.replacing.delete_all_rows(tables_.table);
  auto sql = session_.dialect.delete_from(tables_.table) + " WHERE " + is_gone() + delete_limit_;
  for (const auto& reference : tables_.references) sql += " AND NOT " + reference.is_referred;
  return session_.execute(sql);
}

Result<void> TableDiff::delete_remaining() {
  if (tables_.references.empty()) return core::ok();
  const auto gone = tables_.table + " AS t WHERE " + is_gone() + delete_limit_;
  // A table that refers to itself loses one level of its tree in each round.
  for (std::int64_t before = -1;;) {
    FLEXI_TRY(const auto remaining, session_.count(gone));
    if (remaining == 0) return core::ok();
    if (remaining == before) break;
    before = remaining;
    FLEXI_TRY(delete_unreferenced());
  }
  for (const auto& reference : tables_.references) {
    FLEXI_TRY(const bool is_referred, session_.exists(gone + " AND " + reference.is_referred));
    if (is_referred)
      return core::conflict("the foreign key " + reference.name +
                            " refers to rows that the source lacks: delete the referring rows first, sync their table "
                            "in the same run, or add --keep");
  }
  return core::conflict("a trigger or rule keeps its rows from being deleted");
}

}  // namespace flexi::tables
