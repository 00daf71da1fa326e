// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/row_table.hpp"

#include <algorithm>

#include "connectors/postgres/write/batched_table.hpp"
#include "connectors/postgres/write/cell_columns.hpp"
#include "connectors/postgres/write/refusal.hpp"
#include "core/error_codes.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

/// Those BEFORE INSERT FOR EACH ROW.
constexpr const char* kSelectBeforeTriggers =
    "SELECT FROM pg_trigger WHERE tgrelid = $1::text::regclass AND tgtype & 7 = 7";

class RowTable final : public BatchedTable {
 public:
  RowTable(WriteSession& session, const WriteOptions& options, RowCatalog& catalog, RowWrites& writes)
      : BatchedTable(session, options.address, catalog.layout(), /*merges=*/false), catalog_(catalog), writes_(writes),
        needs_guard_(options.create) {}

  Result<void> set_roles(const tables::Roles& roles) override {
    auto& target = change_.target;
    target = {.id = layout_.own(roles.id), .payload = layout_.own(roles.payload)};
    for (const auto* column : roles.key) target.key.push_back(layout_.own(column));
    target.searches_ids = target.id && target.key.empty() && table().has_children;
    if (writes_.checked_version != catalog_.version()) {
      FLEXI_TRY(check_table());
    }
    may_copy_ =
        !writes_.expects_duplicates && !target.searches_ids && table().stores_rows() && !table().has_row_security;
    if (writes_.is_replacing && !target.needs_cursor()) may_copy_ = false;
    return core::ok();
  }

  Result<void> write(const tables::Row& given, tables::Operation) override {
    auto& row = change_.row;
    row.columns.resize(given.cells.size());
    row.cells.resize(given.cells.size());
    bool takes_copy = may_copy_;
    for (std::size_t i = 0; i < given.cells.size(); ++i) {
      const auto& cell = given.cells[i];
      const auto& rules = cell.column->rules;
      row.columns[i] = layout_.columns[cell.column->index];
      row.cells[i] = cell_of(cell.value);
      if (rules.is_structured || rules.is_money || cell.value.kind == tables::Value::Kind::bytes) takes_copy = false;
    }
    row.has_own_id = target().id && given.cells.back().value.kind != tables::Value::Kind::identifier;
    if (!has_rows_) begin_writes();
    writes_.losses.note(row, writes_.advances_sequences);
    return add(change_, takes_copy ? PendingChanges::Operation::copy : PendingChanges::Operation::upsert);
  }

  Result<bool> begin_cells(const drivers::changes::CellLayout& layout) override {
    const auto columns = columns_for_cells(table(), layout);
    if (columns.empty() || !may_copy_) return false;
    if (needs_guard_) catalog_.queue_guard();
    pin_column_types(session_, address_.table, columns, on_error_);
    cell_copy_ = copy_statement(address_, columns);
    return true;
  }

  Result<void> write_cells(std::string_view row) override {
    if (!session_.is_copying(&cell_copy_)) {
      FLEXI_TRY(session_.begin_binary_copy(&cell_copy_, cell_copy_, copy_handlers()));
    }
    return session_.copy_encoded_row(row);
  }

  Result<void> check_deferred() override {
    if (writes_.is_replacing) return core::ok();
    if (!needs_guard_) catalog_.queue_check();  // the inserts have locked the table
    // A deferred constraint would otherwise fail at the commit, and name no row.
    session_.queue({.sql = "SET CONSTRAINTS ALL IMMEDIATE"}, {.on_error = on_error_});
    return core::ok();
  }

 private:
  /// The rows of one statement.
  struct Run {
    std::vector<const Column*> columns;
    std::size_t rows = 0;
    bool has_own_ids = false;
  };

  const Table& table() const { return catalog_.table(); }
  const Target& target() const { return change_.target; }

  /// Planning finds a missing unique index or privilege, and fires no trigger.
  Result<void> plan_insert() {
    pg::BoundStatement insert{.sql = "INSERT INTO " + address_.table + " DEFAULT VALUES"};
    if (!target().needs_cursor()) {
      const auto columns = target().key.empty() ? std::vector{target().id} : target().key;
      insert = {insert_statement(address_, target(), columns, false), ColumnArrays(columns, target()).values()};
    }
    insert.sql.insert(0, "EXPLAIN ");
    auto planned = session_.ask(std::move(insert), on_error_);
    if (!planned && concerns_one_record(session_.failure().sqlstate))
      planned.error().kind = core::ErrorKind::unavailable;
    if (!planned) return planned.error();
    return core::ok();
  }

  /// A load needs no index, and learns of a missing privilege from its first row.
  Result<void> check_table() {
    FLEXI_TRY(writes_.is_replacing && target().needs_cursor() ? core::ok() : plan_insert());
    FLEXI_TRY(writes_.losses.prepare(session_.connection(), table()));
    writes_.target = target();
    writes_.checked_version = catalog_.version();
    writes_.expects_duplicates = false;
    writes_.has_before_trigger.reset();
    return core::ok();
  }

  void begin_writes() {
    has_rows_ = true;
    if (needs_guard_) catalog_.queue_guard();
    writes_.first_columns = change_.row.columns;
    writes_.first_cells.clear();
    for (const auto& cell : change_.row.cells) writes_.first_cells.emplace_back(cell);
  }

  Result<void> send(const PendingChanges& changes) override {
    const Run run{.columns = {changes.columns().begin(), changes.columns().end()},
                  .rows = changes.size(),
                  .has_own_ids = changes.has_own_ids()};
    const auto on_done = [this, run](std::size_t inserted, auto& statement) {
      return check_count(run, statement.values, inserted);
    };
    const auto sql = insert_statement(address_, target(), run.columns, run.has_own_ids);
    return session_.queue_rows({sql, changes.upserts()->values()}, run.rows,
                               {.on_error = on_error_, .on_done = on_done});
  }

  WriteSession::Handlers copy_handlers() override {
    const auto on_error = [this](core::Error error) {
      if (session_.failure().sqlstate != "23505" || target().needs_cursor()) return explain(std::move(error));
      writes_.expects_duplicates = true;
      return core::with_code(tables::kWriteAgain, core::unavailable(error.message, error.detail));
    };
    const auto on_done = [this](std::size_t dropped, auto&) -> Result<void> {
      if (dropped > 0 && writes_.losses.watches_dropped_rows(table())) writes_.losses.note_dropped_row();
      return core::ok();
    };
    return {.on_error = on_error, .on_done = on_done};
  }

  Result<void> check_count(const Run& run, const std::vector<pg::Value>& values, std::size_t inserted) {
    const bool skips_known_ids = target().id && target().key.empty();
    if (skips_known_ids) writes_.expects_duplicates = inserted < run.rows;
    if (inserted >= run.rows) return core::ok();
    FLEXI_TRY(check_dropped(run, values));
    if (!skips_known_ids) return core::ok();
    if (!target().searches_ids) writes_.skipped += run.rows - inserted;
    if (!run.has_own_ids) return core::ok();
    // Our ids are unique, but a row's own may belong to another row, which must not pass for a duplicate.
    FLEXI_TRY(const auto conflicts, session_.ask({conflict_query(address_, target(), run.columns), values}, on_error_));
    if (conflicts.size() == 0) return core::ok();
    const auto problem = runtime::cell_problem(target().id->name, writes_.first_row().find(target().id).value_or(""),
                                               "belongs to a row with other values");
    return core::with_code(tables::kUnknownRow, core::invalid_argument(problem));
  }

  Result<void> check_dropped(const Run& run, const std::vector<pg::Value>& values) {
    if (!writes_.losses.watches_dropped_rows(table())) return core::ok();
    if (!target().needs_cursor()) {  // the rows may have been duplicates
      if (!writes_.has_before_trigger.has_value()) {
        FLEXI_TRY(const auto triggers, session_.ask({kSelectBeforeTriggers, {pg::text(address_.table)}}));
        writes_.has_before_trigger = triggers.size() > 0;
      }
      if (writes_.has_before_trigger == false) return core::ok();
      FLEXI_TRY(const auto missing, session_.ask({missing_query(address_, target(), run.columns), values}, on_error_));
      if (missing.size() == 0) return core::ok();
    }
    writes_.losses.note_dropped_row();
    return core::ok();
  }

  core::Error explain(core::Error error) const {
    const auto& [sqlstate, fields] = session_.failure();
    const bool has_key = !target().key.empty();
    std::string unique = !has_key && target().id ? pg::quoted_name(target().id->name) : "";
    for (const auto* column : target().key) unique += (unique.empty() ? "" : ", ") + pg::quoted_name(column->name);
    if (concerns_one_record(sqlstate)) {
      if (error.kind != core::ErrorKind::conflict) error.kind = core::ErrorKind::invalid_argument;
    } else if (sqlstate == "42P10") {
      error.kind = core::ErrorKind::not_found;
      error.message = std::string("no unique index covers the ") + (has_key ? "upsert key" : "message ids") +
                      ". To fix it: CREATE UNIQUE INDEX ON " + address_.table + " (" + unique + ")";
    } else if (sqlstate == "42501") {
      const auto further = has_key ? ", UPDATE and SELECT" : " and SELECT (" + unique + ")";
      error.kind = core::ErrorKind::permission_denied;
      error.message =
          "the role lacks a privilege: it needs INSERT" + (unique.empty() ? "" : further) + " on " + address_.table;
      if (fields.message.contains("row-level security")) error.message = "a row security policy refuses the row";
    } else if (sqlstate == "57014" && !session_.connection().has_waited_for_lock()) {
      error.message += ": FlexiConnect allows a statement about 3 s, so look for a lock or a slow trigger";
    } else if (!core::is_transient(error.kind)) {
      error.kind = core::ErrorKind::unavailable;
      error.message = "the database refuses the insert (SQLSTATE " + sqlstate + ")";
    }
    return error;
  }

  RowCatalog& catalog_;
  RowWrites& writes_;
  const WriteSession::OnError on_error_ = [this](core::Error error) { return explain(std::move(error)); };
  const bool needs_guard_;
  bool may_copy_ = false, has_rows_ = false;
  RowChange change_;
  std::string cell_copy_;  ///< its statement
};

}  // namespace

std::unique_ptr<tables::TargetTable> make_row_table(WriteSession& session, const WriteOptions& options,
                                                    RowCatalog& catalog, RowWrites& writes) {
  return std::make_unique<RowTable>(session, options, catalog, writes);
}

}  // namespace flexi::connectors::postgres
