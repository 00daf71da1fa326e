// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/change_applier.hpp"

#include <algorithm>

#include "connectors/postgres/refusal.hpp"
#include "core/bytes.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using drivers::changes::ChangeEvent;

namespace {

constexpr std::chrono::seconds kMaxApplyTime{1}, kDefinitionLifetime{1};
constexpr int kRowsPerDelete = 20'000;

std::string missing_key_message(const Mirror& mirror, const Target& target) {
  const auto& table = mirror.address.table;
  std::string columns;
  for (const auto* column : target.key) columns += (columns.empty() ? "" : ", ") + pg::quoted_name(column->name);
  const auto create = "CREATE UNIQUE INDEX ON " + table + " (" + columns + ")";
  if (mirror.primary_key.empty()) return "no unique index covers the changes' key. To fix it: " + create;
  return "no unique index covers the changes' key. If the mirror has a primary key of its own: " + create +
         ". If the source's key was changed, run: ALTER TABLE " + table + " DROP CONSTRAINT " + pg::quoted_name(mirror.primary_key_name) +
         ", ADD PRIMARY KEY (" + columns + ")";
}

}  // namespace

Result<std::size_t> ChangeApplier::apply(std::span<const core::Outgoing> records) {
  const auto start = std::chrono::steady_clock::now();
  deadline_ = start + kMaxApplyTime;
  run_.reset();
  checked_snapshots_.clear();
  // A column may have been altered, and a cast to its former type would change values.
  if (start > described_at_ + kDefinitionLifetime) mirrors_.clear(), described_at_ = start;
  std::size_t count = 0;
  for (; count < records.size() && (count == 0 || std::chrono::steady_clock::now() < deadline_); ++count) {
    auto added = add(records[count]);
    if (added && added.value()) continue;
    if (added) break;
    if (added.error().kind != core::ErrorKind::not_found || count == 0) return added.error();
    break;  // the changes before the one that needs a new table or column still apply
  }
  FLEXI_TRY(send_run());
  return count;
}

Result<bool> ChangeApplier::add(const core::Outgoing& outgoing) {
  const auto parsed = parser_.parse(outgoing.record);
  if (!parsed) {
    const auto* keyless = cursor_ ? keyless_parser_.parse(outgoing.record) : nullptr;
    if (!keyless) return parsed.error();
    FLEXI_TRY(add_keyless(*keyless, outgoing.by_id));
    return true;
  }
  const auto* event = parsed.value();
  if (event->kind == ChangeEvent::Kind::none) return true;
  FLEXI_TRY(const auto* mirror, mirror_of(*event));
  if (event->kind == ChangeEvent::Kind::truncate) return truncate(*mirror);
  FLEXI_TRY(converter_.convert(*event, *mirror));
  const bool removes = event->kind == ChangeEvent::Kind::remove;
  FLEXI_TRY(removes || event->unchanged.empty() ? extend_run(*mirror, removes) : update_partly(*mirror, event->is_insert));
  return true;
}

Result<bool> ChangeApplier::truncate(const Mirror& mirror) {
  FLEXI_TRY(send_run());
  if (!mirror.is_referenced || triggers_.fires_all()) {
    FLEXI_TRY(execute(mirror, {}, "TRUNCATE " + mirror.scope, {}));
    return true;
  }
  const auto sql =
      "DELETE FROM " + mirror.scope + " WHERE ctid = ANY(ARRAY(SELECT ctid FROM " + mirror.scope + " LIMIT " + std::to_string(kRowsPerDelete) + "))";
  do {
    FLEXI_TRY(const auto deleted, execute(mirror, {}, sql, {}));
    if (deleted.touched() < kRowsPerDelete) return true;
  } while (std::chrono::steady_clock::now() < deadline_);
  return false;
}

/// A source that was reset does not know of its earlier snapshot. The row "snapshot:WRITER:TABLE" of the cursor table has the LSN of the current one.
Result<void> ChangeApplier::check_keyless_snapshot(const Mirror& mirror, std::string_view lsn) {
  if (std::exchange(checked_snapshots_[&mirror], lsn) == lsn) return core::ok();
  FLEXI_TRY(send_run());
  const auto& cursors = cursor_->table();
  const auto sql =
      "INSERT INTO " + cursors + " SELECT $1::text, $2::bigint, 0 WHERE EXISTS (SELECT FROM " + cursors +
      " WHERE writer = $1 AND last_offset = $2) OR NOT EXISTS (SELECT FROM " + mirror.scope + ") ON CONFLICT (writer) DO UPDATE SET last_offset = $2";
  FLEXI_TRY(const auto stored, execute(mirror, {}, sql, {pg::text("snapshot:" + cursor_->writer() + ":" + mirror.address.table), {.bytes = std::string(lsn)}}));
  if (stored.touched() > 0) return core::ok();
  return core::not_found("the table " + mirror.address.table +
                         " has rows, which a new snapshot without a key would duplicate. Changes wait until you run: TRUNCATE " + mirror.scope);
}

Result<void> ChangeApplier::add_keyless(const KeylessChange& change, bool is_replay) {
  const bool inserts = change.before.kind == ChangeEvent::Kind::none, removes = change.after.kind == ChangeEvent::Kind::none;
  const auto& event = inserts ? change.after : change.before;
  FLEXI_TRY(const auto* found, mirror_of(event));
  const auto& mirror = *found;
  FLEXI_TRY(converter_.convert(event, mirror));
  FLEXI_TRY(change.snapshot_lsn.empty() || is_replay ? core::ok() : check_keyless_snapshot(mirror, change.snapshot_lsn));
  if (inserts) return extend_run(mirror, false);
  FLEXI_TRY(send_run());
  const auto& row = converter_.change().row;
  std::vector<pg::Value> values;
  const auto add_value = [&values](const auto& cell) { values.push_back(cell ? pg::text(std::string(*cell)) : pg::Value{.null = true}); };
  std::ranges::for_each(row.cells, add_value);
  const auto before = row.columns;
  FLEXI_TRY(removes ? core::ok() : converter_.convert(change.after, mirror));
  // An identity column that is GENERATED ALWAYS can be inserted, but not updated.
  const bool updates = !removes && std::ranges::none_of(row.columns, &Column::is_generated);
  if (updates) std::ranges::for_each(row.cells, add_value);
  FLEXI_TRY(const auto changed, execute(mirror, {}, keyless_statement(mirror.scope, before, updates ? row.columns : Columns(), values), values));
  if (changed.touched() == 0)
    return core::invalid_argument("the table " + mirror.address.table +
                                  " lacks the row that was changed, so it differs from its source: empty it and reset the source");
  return removes || updates ? core::ok() : extend_run(mirror, false);
}

Result<const Mirror*> ChangeApplier::mirror_of(const ChangeEvent& event) {
  const auto name = address_.table.empty() ? std::pair(event.schema, event.table) : std::pair<std::string, std::string>();
  if (const auto known = mirrors_.find(name); known != mirrors_.end()) return &known->second;
  auto address = address_;
  if (address_.table.empty()) {
    if (event.table.empty()) return core::invalid_argument("the change names no table, and neither does the destination's address");
    address.table = (event.schema.empty() || event.schema == "public" ? "" : pg::quoted_name(event.schema) + ".") + pg::quoted_name(event.table);
  }
  auto described = Mirror::describe(address, connection_);
  if (!described) {
    if (described.error().kind != core::ErrorKind::not_found) return core::unavailable("the table's definition cannot be read", described.error().detail);
    return core::not_found(
        "there is no table " + address.table +
        ". Changes wait until you create it, with the columns and the key of their source. If it was renamed, give it this name until they are applied");
  }
  auto& mirror = described.value();
  FLEXI_TRY(triggers_.check(mirror, connection_));
  // Where triggers fire, they may have moved the table's rows to its children.
  if (mirror.definition.has_children && address_.table.empty() && !triggers_.fires_all()) mirror.scope.insert(0, "ONLY ");
  return &mirrors_.emplace(name, std::move(mirror)).first->second;
}

Result<void> ChangeApplier::extend_run(const Mirror& mirror, bool removes) {
  const auto& [target, row, reset] = converter_.change();
  std::string key;
  for (const auto& cell : std::span(row.cells).first(target.key.size())) core::append_sized(key, cell.value_or(""));
  const bool fits = run_ && run_->mirror == &mirror && run_->removes == removes && run_->columns == row.columns && run_->target.key == target.key &&
                    run_->reset == reset && !run_->keys.contains(key);
  if (!fits) {
    FLEXI_TRY(send_run());
    run_.emplace(Run{&mirror, removes, target, row.columns, reset, ColumnArrays(row.columns, target)});
  }
  if (!target.key.empty()) run_->keys.insert(std::move(key));
  run_->arrays.add(row);
  return core::ok();
}

Result<void> ChangeApplier::send_run() {
  if (!run_) return core::ok();
  const auto run = *std::exchange(run_, std::nullopt);
  const auto& mirror = *run.mirror;
  const auto send = [&](const std::string& sql) { return execute(mirror, run.target, sql, run.arrays.values()); };
  if (run.removes) {
    FLEXI_TRY(send(delete_statement(mirror.scope, run.target)));
  } else if (mirror.has_update_rules && !run.target.key.empty()) {
    FLEXI_TRY(send(update_statement(mirror.scope, run.target, run.columns, run.reset)));
    FLEXI_TRY(send(insert_missing_statement(mirror.address, mirror.scope, run.target, run.columns)));
  } else {
    FLEXI_TRY(send(insert_statement(mirror.address, run.target, run.columns, false, run.reset)));
  }
  return core::ok();
}

/// An upsert would fail on an unchanged column that is NOT NULL, even if the row exists.
Result<void> ChangeApplier::update_partly(const Mirror& mirror, bool is_insert) {
  FLEXI_TRY(send_run());
  const auto& change = converter_.change();
  ColumnArrays arrays(change.row.columns, change.target);
  arrays.add(change.row);
  FLEXI_TRY(const auto updated, execute(mirror, change.target, update_statement(mirror.scope, change.target, change.row.columns), arrays.values()));
  // An insert lacks columns only if the source no longer had the row, so a later change deletes it.
  return updated.touched() > 0 || is_insert ? core::ok() : extend_run(mirror, false);
}

Result<pg::Rows> ChangeApplier::execute(const Mirror& mirror, const Target& target, const std::string& sql, const std::vector<pg::Value>& values) {
  auto rows = connection_.ask(sql, values, kStatementTimeout);
  if (rows) return rows;
  auto& error = rows.error();
  const auto& table = mirror.address.table;
  const auto& state = connection_.state();
  error.kind = concerns_one_record(state) ? core::ErrorKind::invalid_argument : core::ErrorKind::unavailable;
  if (!state.empty()) error.message = "the table " + table + " refuses the change: " + error.detail;
  if (state == "42P10") {
    error.kind = core::ErrorKind::conflict;
    error.message = missing_key_message(mirror, target);
  }
  return rows;
}

}  // namespace flexi::connectors::postgres
