// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/changes/snapshot_reader.hpp"

#include <algorithm>

#include "connectors/postgres/changes/migration_watch.hpp"
#include "drivers/changes/postgres/binary_cells.hpp"
#include "drivers/changes/postgres/padding.hpp"
#include "drivers/postgres/lock_check.hpp"
#include "rows/sample_row.hpp"
#include "runtime/text/lists.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

/// Sorting a large table can take this long before its first row.
constexpr std::chrono::minutes kSnapshotSilence{30};

std::optional<drivers::changes::CellLayout> plan_cells(const SnapshotTable& entry) {
  using drivers::changes::CellEncoding;
  constexpr std::uint32_t kJsonb = 3802;
  if (entry.layout.debezium || entry.layout.fields.empty()) return std::nullopt;
  drivers::changes::CellLayout cells{.encoding = CellEncoding::binary};
  cells.event.source = entry.layout.source;
  for (const auto& field : entry.layout.fields) {
    const auto* column = entry.definition.find(field.column.name);
    // Events drop the white space around a `json` value, and a later change of a keyless row must find the same text.
    const bool may_have_spacing = field.type.kind == ValueType::Kind::json && field.column.type != kJsonb;
    if (!column || may_have_spacing) return std::nullopt;
    cells.event.add(field.column, field.type, field.is_key);
    cells.native_types.push_back(column->native_type);
    if (!drivers::changes::has_known_binary_form(field.column.type)) cells.encoding = CellEncoding::text;
  }
  return cells;
}

bool is_binary(const SnapshotTable& entry) {
  return entry.cells && entry.cells->encoding == drivers::changes::CellEncoding::binary;
}

/// The server sends the header together with the first row, and no row can look like either.
std::string_view without_framing(std::string_view message) {
  using drivers::changes::kBinaryCopyHeader;
  if (message.starts_with(kBinaryCopyHeader)) message.remove_prefix(kBinaryCopyHeader.size());
  return message == drivers::changes::kBinaryCopyTrailer ? std::string_view() : message;
}

std::string range_query(const SnapshotTable& entry, const tables::KeyRange& range) {
  const auto& table = entry.table;
  const auto key = key_column_list(table);
  auto sql =
      "COPY (SELECT " + runtime::joined(table.columns, [](auto& column) { return pg::quoted_name(column.name); }) +
      " FROM " + table.only();
  sql += " WHERE " + (table.row_filter.empty() ? "true" : "(" + table.row_filter + ")");
  if (!range.after.empty()) sql += " AND (" + key + ") > (" + runtime::joined(range.after, quoted_literal) + ")";
  if (!range.until.empty()) sql += " AND (" + key + ") <= (" + runtime::joined(range.until, quoted_literal) + ")";
  if (entry.layout.has_key) sql += " ORDER BY " + key;
  return sql + (is_binary(entry) ? ") TO STDOUT (FORMAT binary)" : ") TO STDOUT");
}

/// The server sorts a sample, so this works for every type and collation.
Result<tables::KeyRanges> sample_ranges(Catalog& catalog, const CapturedTable& table, std::size_t count) {
  constexpr double kSampleRows = 10'000;
  const auto percent = std::clamp(100 * kSampleRows / static_cast<double>(table.estimated_rows), 0.00001, 100.0);
  const auto key = key_column_list(table);
  const auto sample = "SELECT ntile(" + std::to_string(count) + ") OVER (ORDER BY " + key + ") AS flexiconnect_part, " +
                      key + " FROM " + table.only() + " TABLESAMPLE SYSTEM (" + std::to_string(percent) + ")";
  auto rows = catalog.connection().run("SELECT DISTINCT ON (flexiconnect_part) " + key + " FROM (" + sample +
                                           ") s ORDER BY flexiconnect_part, " + key,
                                       kSnapshotSilence);
  if (!rows) return with_server_words(std::move(rows).error());
  std::vector<tables::KeyValues> bounds;
  for (int row = 1; row < rows.value().size(); ++row) {
    auto& bound = bounds.emplace_back();
    for (int column = 0; column < std::ssize(table.key); ++column) bound.emplace_back(rows.value().text(row, column));
  }
  return tables::split_at(bounds);
}

class SnapshotReader final : public tables::RangeReader {
 public:
  SnapshotReader(SharedSnapshot& shared, Catalog& catalog) : shared_(shared), catalog_(catalog) {}
  SnapshotReader(SharedSnapshot& shared, Catalog&& own) : shared_(shared), own_(std::move(own)), catalog_(own_) {}

  Result<bool> lock(std::size_t index) override {
    const runtime::WaitObserver::Scope scope(shared_.observer);
    if (!shared_.current) return true;
    const auto& table = shared_.tables[index].table;
    // Unlike LOCK TABLE, this needs only a column privilege.
    auto locked = catalog_.connection().run("SELECT FROM " + table.only() + " LIMIT 0", kSnapshotSilence);
    FLEXI_TRY(const bool is_same, is_same_table(table));
    if (!is_same) return false;
    if (!locked) return with_server_words(std::move(locked).error());
    if (!shared_.needs_definitions) return true;
    FLEXI_TRY(const auto state, current_state(table));
    labels_ = state.labels(table.version);
    return state.version() == table.version;
  }

  Result<tables::RangePlan> plan(std::size_t index, std::size_t wanted_ranges) override {
    auto& entry = shared_.tables[index];
    const auto& table = entry.table;
    const auto& capture = shared_.capture;
    FLEXI_TRY(entry.layout, RowLayout::of(catalog_, capture.database, table, table.columns, table.key, capture.events));
    if (shared_.needs_definitions) {
      FLEXI_TRY(entry.definition, read_published_definition(capture, catalog_, table));
      entry.definition.key = table.key;
    }
    if (shared_.keeps_cells) entry.cells = plan_cells(entry);
    // Rows from two snapshots may violate a unique index that each of them satisfies.
    const auto is_unique = [](auto& each) { return each.kind == "primary_key" || each.kind.starts_with("unique"); };
    tables::RangePlan plan{
        .is_resumable = entry.layout.has_key && std::ranges::count_if(entry.definition.objects, is_unique) <= 1};
    entry.resumes = plan.is_resumable && !entry.partial.unread.empty();
    if (entry.resumes) {
      plan.ranges = entry.partial.unread;
    } else if (entry.layout.has_key && wanted_ranges > 1 && has_comparable_key(entry)) {
      FLEXI_TRY(plan.ranges, sample_ranges(catalog_, table, wanted_ranges));
    }
    return plan;
  }

  Result<bool> scan(std::size_t index, const tables::KeyRange& range, const RowHandler& handle) override {
    const auto& entry = shared_.tables[index];
    bool is_outdated = false, is_wanted = true;
    drivers::changes::PaddingRemover padding(entry.cells ? entry.cells->native_types : std::vector<std::string>());

    const auto on_line = [&](std::string_view line) {
      if (is_outdated || !is_wanted) return;
      if (is_binary(entry)) line = padding.apply(without_framing(line));
      else is_outdated = has_renamed_label(entry, line);
      if (line.empty()) return;
      const std::optional<std::string_view> cell = line;
      if (!is_outdated) is_wanted = handle({&cell, 1});
    };
    auto copied = catalog_.connection().copy_out(range_query(entry, range), on_line, kSnapshotSilence);
    if (!copied) return with_server_words(std::move(copied).error());
    return !is_outdated;
  }

  Result<void> unlock() override { return catalog_.run("ROLLBACK TO unlocked"); }
  Result<void> close() override { return catalog_.run("ROLLBACK"); }

 private:
  /// A composite type cannot be compared with a literal, and an extension's operators may not be in the search path.
  static bool has_comparable_key(const SnapshotTable& entry) {
    constexpr std::uint32_t kFirstUserOid = 16'384;
    return std::ranges::none_of(entry.layout.fields, [](auto& field) {
      return field.is_key && field.column.type >= kFirstUserOid;
    });
  }

  Result<bool> is_same_table(const CapturedTable& table) {
    std::lock_guard lock(shared_.current_mutex);
    return shared_.current->is_unaltered(table);
  }

  Result<TableState> current_state(const CapturedTable& table) {
    std::lock_guard lock(shared_.current_mutex);
    FLEXI_TRY(auto states, TableState::read(*shared_.current, {&table, 1}, shared_.capture.publication));
    return std::move(states.at(table.oid));
  }

  /// RENAME VALUE takes no lock on the table, and the server prints the new label even within an older snapshot.
  bool has_renamed_label(const SnapshotTable& entry, std::string_view line) {
    if (labels_.empty()) return false;
    split_copy_line(line, row_, buffer_);
    if (has_known_labels(entry.layout, row_, labels_)) return false;
    labels_.clear();
    const auto state = current_state(entry.table);
    return !state || state.value().version() != entry.table.version;
  }

  SharedSnapshot& shared_;
  Catalog own_;
  Catalog& catalog_;
  std::map<std::uint32_t, TableState::Labels> labels_;
  Tuple row_;
  std::string buffer_;
};

/// Ends the failed transaction.
core::Error explain_locked_snapshot(Catalog& catalog, std::span<const CapturedTable> tables) {
  std::vector<std::string> names;
  for (const auto& table : tables) names.push_back(table.quoted());
  const auto lock = catalog.run("ROLLBACK") ? pg::find_table_lock(catalog.connection(), names) : "";
  return core::unavailable("the snapshot waits for a migration, which has locked a table" +
                           (lock.empty() ? "" : ": " + lock));
}

}  // namespace

std::string key_column_list(const CapturedTable& table) { return runtime::joined(table.key, pg::quoted_name); }

Result<void> begin_snapshot(Catalog& catalog, const std::string& exported) {
  FLEXI_TRY(catalog.run("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"));
  if (exported.empty()) return core::ok();
  return catalog.run("SET TRANSACTION SNAPSHOT " + quoted_literal(exported));
}

Result<void> lock_tables(Catalog& catalog, std::span<const CapturedTable> tables) {
  // Shorter than deadlock_timeout, so that we give way and the migration does not.
  const auto names = runtime::joined(tables, [](auto& table) { return table.only(); });
  auto locked = catalog.run("SET LOCAL lock_timeout = '500ms'; LOCK TABLE " + names +
                            " IN ACCESS SHARE MODE; SET LOCAL lock_timeout = 0");
  if (locked) return locked;
  const auto& state = catalog.connection().state();
  if (state == "55P03") return explain_locked_snapshot(catalog, tables);
  if (state == "42501")
    return core::invalid_argument("the role needs SELECT on whole tables: " + locked.error().message);
  if (state == "53200")
    return core::invalid_argument("the server cannot lock so many tables: raise its max_locks_per_transaction");
  return locked;
}

Result<std::unique_ptr<tables::RangeReader>> make_snapshot_reader(SharedSnapshot& shared, Catalog& catalog) {
  FLEXI_TRY(catalog.run("SAVEPOINT unlocked"));
  return std::unique_ptr<tables::RangeReader>(std::make_unique<SnapshotReader>(shared, catalog));
}

Result<std::unique_ptr<tables::RangeReader>> join_snapshot(SharedSnapshot& shared, Catalog catalog,
                                                           const std::string& exported) {
  FLEXI_TRY(begin_snapshot(catalog, exported));
  // Later, it could queue behind a migration that waits for the first job.
  FLEXI_TRY(shared.capture.is_single_snapshot ? lock_tables(catalog, shared.capture.tables) : core::ok());
  FLEXI_TRY(catalog.run("SAVEPOINT unlocked"));
  return std::unique_ptr<tables::RangeReader>(std::make_unique<SnapshotReader>(shared, std::move(catalog)));
}

}  // namespace flexi::connectors::postgres
