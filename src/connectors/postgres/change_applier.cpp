// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/change_applier.hpp"

#include <algorithm>

#include "connectors/postgres/refusal.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using drivers::changes::ChangeEvent;
using drivers::changes::SourceMark;
using Operation = PendingChanges::Operation;

namespace {

constexpr std::chrono::seconds kMaxApplyTime{1}, kDefinitionLifetime{1};
constexpr std::size_t kCopyChunkBytes = 32 << 10;
constexpr int kRowsPerDelete = 20'000;

/// Only a hint, for speed: other events take the general path.
bool is_snapshot_row(const core::Outgoing& outgoing) {
  return outgoing.record.value_bytes().starts_with(R"({"op":"r")");
}

std::string missing_key_message(const Mirror& mirror, const Target& target) {
  const auto& table = mirror.address.table;
  std::string columns;
  for (const auto* column : target.key) columns += (columns.empty() ? "" : ", ") + pg::quoted_name(column->name);
  const auto create = "CREATE UNIQUE INDEX ON " + table + " (" + columns + ")";
  if (mirror.primary_key.empty()) return "no unique index covers the changes' key. To fix it: " + create;
  return "no unique index covers the changes' key. If the mirror has a primary key of its own: " + create +
         ". If the source's key was changed, run: ALTER TABLE " + table + " DROP CONSTRAINT " +
         pg::quoted_name(mirror.primary_key_name) + ", ADD PRIMARY KEY (" + columns + ")";
}

}  // namespace

Result<std::size_t> ChangeApplier::apply(std::span<const core::Outgoing> records) {
  const auto start = std::chrono::steady_clock::now();
  deadline_ = start + kMaxApplyTime;
  pending_.clear();
  obstacle_ = {};
  last_mirror_ = nullptr;
  checked_snapshots_.clear();
  divergence_.samples().begin(cursor_ && !triggers_.fires_any() && options_.clear.own != "no");
  // A column may have been altered, and a cast to its former type would change values.
  if (start > described_at_ + kDefinitionLifetime) {
    mirrors_.clear();
    checked_sources_.clear();
    described_at_ = start;
  }
  std::size_t count = 0;
  for (; count < records.size() && !records[count].is_control &&
         (count == 0 || std::chrono::steady_clock::now() < deadline_);
       ++count) {
    auto added = add(records[count]);
    if (added && added.value()) {
      FLEXI_TRY(const auto copied, copy_snapshot(records.subspan(count + 1)));
      count += copied;
      continue;
    }
    if (added) break;
    if (added.error().kind != core::ErrorKind::not_found || count == 0) return added.error();
    break;  // the changes before the one that needs a new table or column still apply
  }
  FLEXI_TRY(flush_all());
  FLEXI_TRY(take_samples());
  return count;
}

Result<void> ChangeApplier::check_samples(const Mirror& mirror, const auto& change, const core::Outgoing& outgoing,
                                          SampleKind kind) {
  if (!divergence_.samples().note(mirror.name, change, outgoing)) return core::ok();
  return divergence_.samples().check(mirror.name, sample_reader(*home_.connection, mirror, kind, kStatementTimeout));
}

Result<void> ChangeApplier::take_samples() {
  for (const auto* outgoing : divergence_.samples().last_changes()) {
    FLEXI_TRY(const auto parsed, parser_.parse_any(outgoing->record));
    FLEXI_TRY(const auto* mirror, mirror_of(parsed.any_event()));
    FLEXI_TRY(parsed.keyless ? core::ok() : converter_.convert(*parsed.event, *mirror));
    const auto& change = converter_.change();
    auto query = parsed.keyless ? drivers::changes::RowSamples::count_query(mirror->scope)
                                : sample_query(mirror->scope, change.target, change.row);
    const auto reader = sample_reader(*home_.connection, *mirror, parsed.keyless ? SampleKind::count : SampleKind::row,
                                      kStatementTimeout);
    FLEXI_TRY(divergence_.samples().take(mirror->name, reader, std::move(query)));
  }
  return core::ok();
}

Result<bool> ChangeApplier::add(const core::Outgoing& outgoing) {
  FLEXI_TRY(const auto parsed, parser_.parse_any(outgoing.record, cursor_ != nullptr));
  if (const auto* keyless = parsed.keyless) {
    FLEXI_TRY(add_keyless(*keyless, outgoing));
    return true;
  }
  const auto* event = parsed.event;
  if (event->kind == ChangeEvent::Kind::none ||
      (event->kind == ChangeEvent::Kind::truncate && options_.clear.never_clears()))
    return true;
  FLEXI_TRY(const auto* mirror, mirror_of(*event));
  FLEXI_TRY(check_source(*mirror, event->mark));
  if (event->kind == ChangeEvent::Kind::truncate) return truncate(*mirror);
  FLEXI_TRY(converter_.convert(*event, *mirror));
  FLEXI_TRY(check_samples(*mirror, *event, outgoing, SampleKind::row));
  const bool removes = event->kind == ChangeEvent::Kind::remove;
  FLEXI_TRY(removes || event->unchanged.empty()
                ? enqueue(*mirror, removes ? Operation::remove : write_operation(*mirror, is_snapshot_row(outgoing)))
                : update_partly(*mirror, event->is_insert));
  return true;
}

Result<bool> ChangeApplier::truncate(const Mirror& mirror) {
  obstacle_.table = mirror.name;
  divergence_.samples().forget(mirror.name);
  if (options_.create) return false;  // the migrator knows who owns it
  FLEXI_TRY(flush(mirror));
  if (!mirror.is_referenced || triggers_.fires_all()) {
    FLEXI_TRY(execute(mirror, {}, "TRUNCATE " + mirror.scope, {}));
    return true;
  }
  const auto sql = "DELETE FROM " + mirror.scope + " WHERE ctid = ANY(ARRAY(SELECT ctid FROM " + mirror.scope +
                   " LIMIT " + std::to_string(kRowsPerDelete) + "))";
  do {
    FLEXI_TRY(const auto deleted, execute(mirror, {}, sql, {}));
    if (deleted.touched() < kRowsPerDelete) return true;
  } while (std::chrono::steady_clock::now() < deadline_);
  return false;
}

Result<void> ChangeApplier::check_source(const Mirror& mirror, SourceMark mark) {
  if (options_.create || !cursor_ || !checked_sources_.insert({&mirror, mark}).second || options_.clear.never_clears())
    return core::ok();
  const auto name = pg::text(drivers::changes::mark_name(mirror.name));
  FLEXI_TRY(const auto row,
            execute(mirror, {},
                    "SELECT last_offset, accepted_until FROM " + cursor_->table() + " WHERE writer = $1::text",
                    {name}));
  const auto stored =
      row.size() > 0 ? SourceMark{.source = row.integer(0, 0), .snapshot = row.integer(0, 1)} : SourceMark();
  const auto has_rows = [&]() -> Result<bool> {
    FLEXI_TRY(flush(mirror));
    FLEXI_TRY(const auto rows, execute(mirror, {}, "SELECT FROM " + mirror.scope + " LIMIT 1", {}));
    return rows.size() > 0;
  };
  FLEXI_TRY(const auto next, divergence_.check_source(mirror.address.table, stored, mark, has_rows));
  if (!next) return core::ok();
  const auto sql = "INSERT INTO " + cursor_->table() +
                   " VALUES ($1::text, $2::bigint, $3::bigint) ON CONFLICT (writer) DO UPDATE SET last_offset = $2, "
                   "accepted_until = $3";
  FLEXI_TRY(execute(mirror, {}, sql, {name, pg::number(next->source), pg::number(next->snapshot)}));
  return core::ok();
}

/// A source that was reset does not know of its earlier snapshot. The row "snapshot:WRITER:TABLE" of the cursor table
/// has the LSN of the current one.
Result<void> ChangeApplier::check_keyless_snapshot(const Mirror& mirror, std::string_view lsn) {
  if (std::exchange(checked_snapshots_[&mirror], lsn) == lsn) return core::ok();
  FLEXI_TRY(flush(mirror));
  const auto& cursors = cursor_->table();
  const auto sql = "INSERT INTO " + cursors + " SELECT $1::text, $2::bigint, 0 WHERE EXISTS (SELECT FROM " + cursors +
                   " WHERE writer = $1 AND last_offset = $2) OR NOT EXISTS (SELECT FROM " + mirror.scope +
                   ") ON CONFLICT (writer) DO UPDATE SET last_offset = $2";
  FLEXI_TRY(const auto stored, execute(mirror, {}, sql,
                                       {pg::text("snapshot:" + cursor_->writer() + ":" + mirror.address.table),
                                        {.bytes = std::string(lsn)}}));
  if (stored.touched() > 0) return core::ok();
  return core::not_found(
      "the table " + mirror.address.table +
      " has rows, which a new snapshot without a key would duplicate. Changes wait until you run: TRUNCATE " +
      mirror.scope);
}

Result<void> ChangeApplier::add_keyless(const drivers::changes::KeylessChange& change, const core::Outgoing& outgoing) {
  const bool inserts = !change.has_before(), removes = !change.has_after();
  const auto& event = change.any_event();
  FLEXI_TRY(const auto* found, mirror_of(event));
  const auto& mirror = *found;
  FLEXI_TRY(converter_.convert(event, mirror));
  FLEXI_TRY(check_samples(mirror, change, outgoing, SampleKind::count));
  FLEXI_TRY(change.snapshot_lsn.empty() || outgoing.by_id || mirror.is_defined
                ? core::ok()
                : check_keyless_snapshot(mirror, change.snapshot_lsn));
  if (inserts) return enqueue(mirror, write_operation(mirror, options_.create));
  FLEXI_TRY(flush(mirror));
  const auto& row = converter_.change().row;
  std::vector<pg::Value> values;
  const auto add_value = [&values](const auto& cell) {
    values.push_back(cell ? pg::text(std::string(*cell)) : pg::Value{.null = true});
  };
  std::ranges::for_each(row.cells, add_value);
  const auto before = row.columns;
  FLEXI_TRY(removes ? core::ok() : converter_.convert(change.after, mirror));
  // An identity column that is GENERATED ALWAYS can be inserted, but not updated.
  const bool updates = !removes && std::ranges::none_of(row.columns, &Column::is_generated);
  if (updates) std::ranges::for_each(row.cells, add_value);
  FLEXI_TRY(const auto changed,
            execute(mirror, {}, keyless_statement(mirror.scope, before, updates ? row.columns : Columns(), values),
                    values));
  if (changed.touched() == 0)
    return core::invalid_argument("the table " + mirror.address.table +
                                  " lacks the row that was changed, so it differs from its source" +
                                  (options_.create ? drivers::changes::with_restart_advice(": restore the row, or")
                                                   : ": empty it and reset the source"));
  return removes || updates ? core::ok() : enqueue(mirror, Operation::upsert);
}

Result<const Mirror*> ChangeApplier::mirror_of(const ChangeEvent& event) {
  if (last_mirror_ && last_mirror_->first.second == event.table && last_mirror_->first.first == event.schema)
    return &last_mirror_->second;
  const auto name =
      address_.table.empty() ? std::pair(event.schema, event.table) : std::pair<std::string, std::string>();
  if (const auto known = mirrors_.find(name); known != mirrors_.end()) return &(last_mirror_ = &*known)->second;
  auto address = address_;
  if (address_.table.empty()) {
    if (event.table.empty())
      return core::invalid_argument("the change names no table, and neither does the destination's address");
    address.table = (event.schema.empty() || event.schema == "public" ? (options_.create ? "public." : "")
                                                                      : pg::quoted_name(event.schema) + ".") +
                    pg::quoted_name(event.table);
  }
  auto described = Mirror::describe(address, *home_.connection);
  if (!described) {
    if (described.error().kind != core::ErrorKind::not_found)
      return core::unavailable("the table's definition cannot be read", described.error().detail);
    if (options_.create)
      return core::not_found("there is no table " + address.table +
                             ". Tables are created at their snapshot, and only if this flow reads the source database "
                             "itself. Changes wait until you create it, or use --restart");
    return core::not_found("there is no table " + address.table +
                           ". Changes wait until you create it, with the columns and the key of their source. If it "
                           "was renamed, give it this name until they are applied");
  }
  auto& mirror = described.value();
  FLEXI_TRY(options_.create ? mirror.read_registry(*home_.connection) : core::ok());
  FLEXI_TRY(triggers_.check(mirror, *home_.connection));
  // Where triggers fire, they may have moved the table's rows to its children.
  if (mirror.definition.has_children && address_.table.empty() && !triggers_.fires_all())
    mirror.scope.insert(0, "ONLY ");
  return &mirrors_.emplace(name, std::move(mirror)).first->second;
}

Operation ChangeApplier::write_operation(const Mirror& mirror, bool is_new) const {
  const auto& target = converter_.change().target;
  if (triggers_.fires_any() || !mirror.takes_copy) is_new = false;
  if (is_new && (target.key.empty() || (mirror.is_defined && !tables_with_duplicates_.contains(mirror.name))))
    return Operation::copy;
  return Operation::upsert;
}

Result<void> ChangeApplier::enqueue(const Mirror& mirror, Operation operation) {
  if (const auto found = pending_.find(&mirror);
      found != pending_.end() && found->second.add(converter_.change(), operation))
    return core::ok();
  FLEXI_TRY(flush(mirror));
  // Skipping a change could make two rows collide in a second unique index.
  const bool merges = !triggers_.fires_any() && mirror.definition.stores_rows() && mirror.unique_indexes <= 1;
  pending_.try_emplace(&mirror, merges).first->second.add(converter_.change(), operation);
  return core::ok();
}

Result<void> ChangeApplier::flush(const Mirror& mirror) {
  // Without `create`, two names may lead to the same rows.
  if (triggers_.fires_any() || !options_.create) return flush_all();
  const auto changes = pending_.extract(&mirror);
  return changes ? send(mirror, changes.mapped()) : core::ok();
}

Result<void> ChangeApplier::flush_all() {
  for (auto& [mirror, changes] : std::exchange(pending_, {})) {
    FLEXI_TRY(send(*mirror, changes));
  }
  return core::ok();
}

bool ChangeApplier::add_snapshot_row(const core::Outgoing& outgoing, PendingChanges& changes) {
  if (!is_snapshot_row(outgoing)) return false;
  const auto parsed = parser_.parse_any(outgoing.record);
  if (!parsed) return false;
  const auto& event = parsed.value().keyless ? parsed.value().keyless->after : *parsed.value().event;
  const auto& [name, mirror] = *last_mirror_;
  if (event.kind != ChangeEvent::Kind::upsert || !event.unchanged.empty() || name.first != event.schema ||
      name.second != event.table)
    return false;
  return converter_.convert(event, mirror) && changes.add(converter_.change(), Operation::copy);
}

Result<std::size_t> ChangeApplier::copy_snapshot(std::span<const core::Outgoing> following) {
  if (!last_mirror_ || !last_mirror_->second.is_defined || following.empty() || !is_snapshot_row(following.front()))
    return 0;
  const auto found = pending_.find(&last_mirror_->second);
  if (found == pending_.end() || found->second.copied().size() < kCopyChunkBytes) return 0;
  return copy(last_mirror_->second, pending_.extract(found).mapped(), following);
}

Result<std::size_t> ChangeApplier::copy(const Mirror& mirror, PendingChanges& changes,
                                        std::span<const core::Outgoing> following) {
  std::size_t count = 0;
  std::string chunk;
  const auto next_chunk = [&]() -> std::string_view {
    if (std::chrono::steady_clock::now() < deadline_)
      while (changes.copied().size() < kCopyChunkBytes && count < following.size() &&
             add_snapshot_row(following[count], changes))
        ++count;
    changes.take_copied(chunk);
    return chunk;
  };
  auto copied =
      home_.connection->copy_in(copy_statement(mirror.address, changes.columns()), next_chunk, kStatementTimeout);
  if (copied) return count;
  auto error = explain(mirror, changes.target(), home_.connection->state(), std::move(copied).error());
  obstacle_.is_passed = obstacle_.sqlstate == "23505" && tables_with_duplicates_.insert(mirror.name).second;
  return error;
}

Result<void> ChangeApplier::send(const Mirror& mirror, PendingChanges& changes) {
  const auto& target = changes.target();
  if (!changes.copied().empty()) {
    FLEXI_TRY(copy(mirror, changes, {}));
  }
  if (const auto& keys = changes.deletes()) {
    FLEXI_TRY(execute(mirror, target, delete_statement(mirror.scope, target), keys->values()));
  }
  const auto rows = changes.upserts();
  FLEXI_TRY(rows ? update_identities(mirror, target, changes.columns(), *rows) : core::ok());
  if (rows && mirror.has_update_rules && !target.key.empty()) {
    FLEXI_TRY(execute(mirror, target, update_statement(mirror.scope, target, changes.columns(), changes.reset()),
                      rows->values()));
    FLEXI_TRY(execute(mirror, target, insert_missing_statement(mirror.address, mirror.scope, target, changes.columns()),
                      rows->values()));
  } else if (rows) {
    FLEXI_TRY(execute(mirror, target,
                      insert_statement(mirror.address, target, changes.columns(), false, changes.reset()),
                      rows->values()));
  }
  return core::ok();
}

Result<void> ChangeApplier::update_identities(const Mirror& mirror, const Target& target, Columns columns,
                                              const ColumnArrays& rows) {
  if (target.key.empty()) return core::ok();
  for (const auto* column : columns.subspan(target.key.size())) {
    if (!column->is_generated) continue;
    FLEXI_TRY(const auto outdated,
              execute(mirror, target, outdated_query(mirror.scope, target, columns, *column), rows.values()));
    if (outdated.size() == 0) continue;
    // Deleting the row could cascade, and inserting it would move a child's row to its parent.
    if (triggers_.fires_any() || (mirror.definition.has_children && mirror.scope == mirror.address.table)) {
      const auto name = pg::quoted_name(column->name);
      return core::not_found("the column " + name + " of " + mirror.address.table +
                             " has a new value, but is GENERATED ALWAYS. Changes wait until you run: ALTER TABLE " +
                             mirror.address.table + " ALTER " + name + " SET GENERATED BY DEFAULT");
    }
    FLEXI_TRY(execute(mirror, target,
                      reinsert_statement(mirror.address, mirror.scope, mirror.definition, target, columns, *column),
                      rows.values()));
  }
  return core::ok();
}

/// An upsert would fail on an unchanged column that is NOT NULL, even if the row exists.
Result<void> ChangeApplier::update_partly(const Mirror& mirror, bool is_insert) {
  FLEXI_TRY(flush(mirror));
  const auto& change = converter_.change();
  ColumnArrays arrays(change.row.columns, change.target);
  arrays.add(change.row);
  FLEXI_TRY(update_identities(mirror, change.target, change.row.columns, arrays));
  FLEXI_TRY(const auto updated,
            execute(mirror, change.target, update_statement(mirror.scope, change.target, change.row.columns),
                    arrays.values()));
  // An insert lacks columns only if the source no longer had the row, so a later change deletes it.
  return updated.touched() > 0 || is_insert ? core::ok() : enqueue(mirror, Operation::upsert);
}

Result<pg::Rows> ChangeApplier::execute(const Mirror& mirror, const Target& target, const std::string& sql,
                                        const std::vector<pg::Value>& values) {
  if (mirror.is_defined && mirror.unique_indexes == 0 && !target.key.empty())
    return explain(mirror, target, "42P10", {});
  auto rows = home_.connection->ask(sql, values, kStatementTimeout);
  if (!rows) return explain(mirror, target, home_.connection->state(), std::move(rows).error());
  return rows;
}

core::Error ChangeApplier::explain(const Mirror& mirror, const Target& target, std::string sqlstate,
                                   core::Error error) {
  error.kind = concerns_one_record(sqlstate) ? core::ErrorKind::invalid_argument : core::ErrorKind::unavailable;
  if (!sqlstate.empty()) error.message = "the table " + mirror.address.table + " refuses the change: " + error.detail;
  if (sqlstate == "42P10") {
    error.kind = core::ErrorKind::conflict;
    error.message = missing_key_message(mirror, target);
  }
  obstacle_ = {.table = mirror.name, .sqlstate = std::move(sqlstate)};
  return error;
}

std::vector<std::int64_t> ChangeApplier::tables() const {
  std::vector<std::int64_t> oids(mirrors_.size());
  std::ranges::transform(mirrors_, oids.begin(), [](auto& entry) { return entry.second.definition.oid; });
  return oids;
}

}  // namespace flexi::connectors::postgres
