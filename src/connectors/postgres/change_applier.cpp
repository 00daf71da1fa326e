// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/change_applier.hpp"

#include "connectors/postgres/refusal.hpp"
#include "core/bytes.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using drivers::changes::ChangeEvent;

namespace {

constexpr std::chrono::seconds kMaxApplyTime{1}, kDefinitionLifetime{1};
constexpr const char* kPrimaryKeyColumns =
    "SELECT attname::text FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY(indkey) WHERE indrelid = $1::oid AND indisprimary";

}  // namespace

Result<std::size_t> ChangeApplier::apply(std::span<const core::Outgoing> records) {
  const auto start = std::chrono::steady_clock::now();
  run_.reset();
  // A column may have been altered, and a cast to its former type would change values.
  if (start > described_at_ + kDefinitionLifetime) mirrors_.clear(), described_at_ = start;
  std::size_t count = 0;
  for (; count < records.size() && (count == 0 || std::chrono::steady_clock::now() < start + kMaxApplyTime); ++count) {
    auto added = add(records[count].record);
    if (added) continue;
    if (added.error().kind != core::ErrorKind::not_found || count == 0) return added.error();
    break;  // the changes before the one that needs a new table or column still apply
  }
  FLEXI_TRY(send_run());
  return count;
}

Result<void> ChangeApplier::add(const core::Record& record) {
  FLEXI_TRY(const auto* event, parser_.parse(record));
  if (event->kind == ChangeEvent::Kind::none) return core::ok();
  FLEXI_TRY(const auto* mirror, mirror_of(*event));
  if (event->kind == ChangeEvent::Kind::truncate) {
    FLEXI_TRY(send_run());
    FLEXI_TRY(execute(*mirror, {}, "TRUNCATE " + mirror->address.table, {}));
    return core::ok();
  }
  FLEXI_TRY(converter_.convert(*event, *mirror));
  const bool removes = event->kind == ChangeEvent::Kind::remove;
  return removes || event->unchanged.empty() ? extend_run(*mirror, removes) : update_partly(*mirror, event->is_insert);
}

Result<const Mirror*> ChangeApplier::mirror_of(const ChangeEvent& event) {
  const auto name = address_.table.empty() ? std::pair(event.schema, event.table) : std::pair<std::string, std::string>();
  if (const auto known = mirrors_.find(name); known != mirrors_.end()) return &known->second;
  Mirror mirror{address_};
  if (address_.table.empty()) {
    if (event.table.empty()) return core::invalid_argument("the change names no table, and neither does the destination's address");
    mirror.address.table = (event.schema.empty() || event.schema == "public" ? "" : pg::quoted_name(event.schema) + ".") + pg::quoted_name(event.table);
  }
  if (auto described = mirror.definition.describe(mirror.address, connection_); !described) {
    if (described.error().kind != core::ErrorKind::not_found) return core::unavailable("the table's definition cannot be read", described.error().detail);
    return core::not_found("there is no table " + mirror.address.table + ". Changes wait until you create it, with the columns and the key of their source");
  }
  FLEXI_TRY(const auto key, execute(mirror, {}, kPrimaryKeyColumns, {pg::number(mirror.definition.oid)}));
  for (int row = 0; row < key.size(); ++row) mirror.primary_key.emplace_back(key.text(row, 0));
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
  run_->keys.insert(std::move(key));
  run_->arrays.add(row);
  return core::ok();
}

Result<void> ChangeApplier::send_run() {
  if (!run_) return core::ok();
  const auto run = *std::exchange(run_, std::nullopt);
  const auto& address = run.mirror->address;
  const auto sql = run.removes ? delete_statement(address, run.target) : insert_statement(address, run.target, run.columns, false, run.reset);
  FLEXI_TRY(execute(*run.mirror, run.target, sql, run.arrays.values()));
  return core::ok();
}

/// An upsert would fail on an unchanged column that is NOT NULL, even if the row exists.
Result<void> ChangeApplier::update_partly(const Mirror& mirror, bool is_insert) {
  FLEXI_TRY(send_run());
  const auto& change = converter_.change();
  ColumnArrays arrays(change.row.columns, change.target);
  arrays.add(change.row);
  FLEXI_TRY(const auto updated, execute(mirror, change.target, update_statement(mirror.address, change.target, change.row.columns), arrays.values()));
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
    std::string columns;
    for (const auto* column : target.key) columns += (columns.empty() ? "" : ", ") + pg::quoted_name(column->name);
    error.message = "no unique index covers the changes' key. To fix it: CREATE UNIQUE INDEX ON " + table + " (" + columns + ")";
  }
  return rows;
}

}  // namespace flexi::connectors::postgres
