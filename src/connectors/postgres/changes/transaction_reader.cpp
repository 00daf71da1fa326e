// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/changes/transaction_reader.hpp"

#include <algorithm>

#include "core/diagnostics.hpp"
#include "core/timestamp.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::chrono::seconds kFetchTimeout{30};
/// Limited, because a commit may itself be waiting for this reader as its synchronous standby.
constexpr std::chrono::seconds kCatalogVisibilityWait{1};

bool is_unchanged(const TupleCell& cell) { return cell.kind == TupleCell::Kind::unchanged; }

bool has_other_key(const RowLayout& layout, const Tuple& before, const Tuple& after) {
  for (std::size_t i = 0; i < before.size(); ++i)
    if (layout.fields[i].is_key && before[i] != after[i]) return true;
  return false;
}

}  // namespace

Result<void> TransactionReader::read(StreamMessage& message) {
  using Kind = StreamMessage::Kind;
  auto& position = capture_.position;
  switch (message.kind) {
    case Kind::begin:
      transaction_ = {.lsn = message.lsn, .transaction = message.transaction, .time = message.committed_at};
      position.last_commit = message.lsn;
      position.last_commit_micros = static_cast<std::uint64_t>(core::to_unix_micros(message.committed_at));
      break;
    case Kind::commit:
      position.lsn = std::max(position.lsn, message.lsn);
      if (transaction_.lsn >= position.commit_lsn) position.commit_lsn = position.ordinal = 0;
      transaction_ = {};
      break;
    case Kind::relation: describe(message); break;
    case Kind::insert:
    case Kind::update:
    case Kind::remove: return read_row(message);
    case Kind::truncate:
      for (const auto oid : message.truncated) {
        FLEXI_TRY(const auto* relation, find_relation(oid));
        FLEXI_TRY(add(relation ? &relation->layout : nullptr, {.op = 't'}));
      }
      break;
    case Kind::keepalive:
    case Kind::other: break;
  }
  return core::ok();
}

void TransactionReader::describe(const StreamMessage& message) {
  const auto table = std::ranges::find(capture_.tables, message.relation, &CapturedTable::oid);
  // Before a partition's first change, the server describes its root and then the partition.
  auto* previous = std::exchange(described_, nullptr);
  if (table == capture_.tables.end()) {
    if (previous && previous->table->is_partitioned) previous->partition = message.relation;
    return;
  }
  const auto& snapshots = capture_.position.snapshot_lsns;
  const auto snapshot = snapshots.find(table->quoted());
  Relation relation{.table = &*table,
                    .columns = message.columns,
                    .has_full_identity = message.has_full_identity,
                    .has_other_name = message.schema != table->schema || message.table != table->name,
                    .snapshot_lsn = snapshot == snapshots.end() ? 0 : snapshot->second};
  described_ = &relations_.insert_or_assign(message.relation, std::move(relation)).first->second;
}

Result<TransactionReader::Relation*> TransactionReader::find_relation(std::uint32_t oid) {
  const auto found = relations_.find(oid);
  described_ = nullptr;
  if (must_restart() || found == relations_.end()) return nullptr;
  auto& relation = found->second;
  const auto& position = capture_.position;
  const bool was_read = transaction_.lsn == position.commit_lsn && transaction_.ordinal + 2 < position.ordinal;
  if (was_read || transaction_.lsn < std::max(position.lsn, relation.snapshot_lsn)) {
    relation.partition = 0;
    return nullptr;
  }
  FLEXI_TRY(relation.is_resolved ? core::ok() : resolve(relation));
  if (must_restart()) return nullptr;
  ++capture_.progress[oid].changes;
  return &relation;
}

Result<void> TransactionReader::resolve(Relation& relation) {
  auto& table = *relation.table;
  const auto has_known_columns = [&table](const std::vector<RelationColumn>& columns) {
    const auto name_and_type = [](const RelationColumn& column) { return std::tie(column.name, column.type); };
    return std::ranges::equal(table.columns, columns, {}, name_and_type, name_and_type);
  };
  auto columns = relation.columns;
  const bool may_have_generated = capture_.catalog.major_version() >= 18 && !has_known_columns(columns);
  const bool feeds_mirror = capture_.intake.needs_control_events();
  if (feeds_mirror || relation.has_other_name || relation.has_full_identity || may_have_generated) {
    FLEXI_TRY(wait_until_visible(std::chrono::steady_clock::now() + kCatalogVisibilityWait));
  }
  if (relation.has_other_name) {
    FLEXI_TRY(const bool has_name_again, capture_.catalog.have_same_names({&table, 1}));
    must_restart_ = !has_name_again;
    if (must_restart_) return core::ok();
  }
  if (may_have_generated) {
    FLEXI_TRY(const auto generated, capture_.catalog.generated_columns(table.oid));
    for (auto i = std::ssize(columns); i-- > 0;)
      if (generated.contains(columns.begin()[i].name))
        columns.erase(columns.begin() + relation.generated.emplace_back(i));
  }
  FLEXI_TRY(const auto key, resolve_key(relation));
  FLEXI_TRY(relation.layout, RowLayout::of(capture_.catalog, capture_.database, table, columns, key, capture_.events));
  if (!feeds_mirror && !has_known_columns(columns))
    capture_.intake.diagnostics().report("migration-without-events"_code,
                                         "the columns of " + table.quoted() +
                                             " have changed; ALTER TABLE sends no events for the rows that it has");
  table.columns = std::move(columns);
  relation.is_resolved = true;
  if (!feeds_mirror || must_restart()) return core::ok();
  FLEXI_TRY(relation.labels, migrations_.prepare(table, relation.partition));
  return core::ok();
}

Result<void> TransactionReader::check_labels(Relation& relation, const StreamMessage& message) {
  const auto are_known = [&] {
    return has_known_labels(relation.layout, message.before, relation.labels) &&
           has_known_labels(relation.layout, message.after, relation.labels);
  };
  if (relation.labels.empty() || are_known()) return core::ok();
  FLEXI_TRY(relation.labels, migrations_.prepare(*relation.table, 0));
  if (!are_known())
    migrations_.report_silent_change(*relation.table, "an enum was altered before its changes were read");
  return core::ok();
}

/// With REPLICA IDENTITY FULL the stream does not name the key, and the catalog's may not have been unique at the time
/// of the change.
Result<std::vector<std::string>> TransactionReader::resolve_key(const Relation& relation) {
  const auto name = relation.table->quoted();
  std::vector<std::string> key;
  for (const auto& column : relation.columns)
    if (column.is_identity) key.push_back(column.name);
  if (relation.has_full_identity) {
    FLEXI_TRY(key, capture_.catalog.key_of(relation.table->oid));
  }
  const auto digest = key_digest(key);
  if (capture_.intake.needs_control_events()) {
    if (std::exchange(capture_.position.keys[name], digest) != digest)
      migrations_.report_silent_change(*relation.table, "its key has changed");
    return key;
  }
  if (std::exchange(capture_.position.keys[name], digest) == digest || !relation.has_full_identity) return key;
  if (capture_.takes_snapshots) {
    capture_.intake.report_lost(0, "the key of " + name + " has changed; a new snapshot replaces its unread changes");
    capture_.position.tables[name] = 0;
    must_restart_ = true;
  } else {
    capture_.intake.diagnostics()
        .report("key-changed"_code,
                "the key of " + name +
                    " has changed; its unread changes get the new key, even those from before it was unique");
  }
  return key;
}

Result<void> TransactionReader::read_row(StreamMessage& message) {
  FLEXI_TRY(auto* relation, find_relation(message.relation));
  if (!relation) return add(nullptr, {});
  const auto& layout = relation->layout;
  auto &before = message.before, &after = message.after;
  for (auto* row : {&before, &after}) {
    if (row->empty()) continue;
    if (row->size() != relation->columns.size())
      return core::unavailable("the server has sent a row that does not match its table's columns");
    for (const auto index : relation->generated) row->erase(row->begin() + index);
  }
  for (std::size_t i = 0; !before.empty() && i < after.size(); ++i)
    if (is_unchanged(after[i]) && before[i].kind == TupleCell::Kind::text) after[i] = before[i];
  FLEXI_TRY(check_labels(*relation, message));
  if (!after.empty() && has_other_key(layout, before, after)) return read_key_change(*relation, message);
  const char op = message.kind == StreamMessage::Kind::insert   ? 'c'
                  : message.kind == StreamMessage::Kind::update ? 'u'
                                                                : 'd';
  // A row filter turns an update into an insert, which may lack its large values.
  pg::Rows fetched;
  if (op == 'c' || (capture_.reads_whole_rows && layout.has_key)) {
    FLEXI_TRY(fetched, fetch_unchanged(*relation, after));
  }
  return add(&layout,
             {op, before.empty() ? nullptr : &before, after.empty() ? nullptr : &after, message.is_before_whole});
}

/// A delete and an insert, so that each key's events are complete in themselves.
Result<void> TransactionReader::read_key_change(const Relation& relation, StreamMessage& message) {
  FLEXI_TRY(const auto fetched, fetch_unchanged(relation, message.after));
  FLEXI_TRY(add(&relation.layout, {.op = 'd', .before = &message.before, .is_before_whole = message.is_before_whole}));
  return add(&relation.layout, {.op = 'c', .after = &message.after, .ordinal = transaction_.ordinal + 1});
}

/// A transaction is decoded once its commit is in the WAL, which is before other sessions see it. It holds its own lock
/// until they do.
Result<void> TransactionReader::wait_until_visible(std::chrono::steady_clock::time_point deadline) {
  for (;;) {
    FLEXI_TRY(const auto locks,
              capture_.catalog
                  .ask("SELECT FROM pg_locks WHERE transactionid = $1::xid AND granted AND mode = 'ExclusiveLock'",
                       {pg::number(transaction_.transaction)}));
    if (locks.size() == 0 || std::chrono::steady_clock::now() > deadline ||
        !capture_.intake.sleep(std::chrono::milliseconds(5)))
      return core::ok();
  }
}

Result<pg::Rows> TransactionReader::fetch_unchanged(const Relation& relation, Tuple& row) {
  if (std::ranges::none_of(row, is_unchanged)) return pg::Rows();
  FLEXI_TRY(wait_until_visible());
  std::string columns, condition = "true";
  for (std::size_t i = 0; i < row.size(); ++i) {
    const auto& field = relation.layout.fields[i];
    if (is_unchanged(row[i])) columns.append(columns.empty() ? "" : ", ").append(pg::quoted_name(field.column.name));
    else if (field.is_key)
      condition += " AND " + pg::quoted_name(field.column.name) + " = " + quoted_literal(row[i].text);
  }
  auto& connection = capture_.catalog.connection();
  auto rows =
      connection.run("SELECT " + columns + " FROM " + relation.table->only() + " WHERE " + condition + " LIMIT 1",
                     kFetchTimeout);
  if (!rows && connection.state() == "42703") {
    if (capture_.intake.needs_control_events())
      migrations_.report_silent_change(*relation.table,
                                       "the large values of a row could not be read after a change of columns");
    else
      capture_.intake.report_lost(1,
                                  "a row of " + relation.table->quoted() +
                                      " has changed, and its large values could not be read after a change of columns");
    return pg::Rows();
  }
  if (!rows) return with_server_words(std::move(rows).error());
  const auto& values = rows.value();
  for (int column = 0; auto& cell : row) {
    if (!is_unchanged(cell) || values.size() == 0) continue;
    cell = values.is_null(0, column) ? TupleCell() : TupleCell{TupleCell::Kind::text, values.text(0, column)};
    ++column;
  }
  return rows;
}

/// Ordinals advance by two, which leaves room for the second event of a key change. They do not depend on which tables
/// are captured.
Result<void> TransactionReader::add(const RowLayout* layout, RowEvent event) {
  auto& position = capture_.position;
  if (event.ordinal == 0) event.ordinal = transaction_.ordinal += 2;
  if (!layout || must_restart() || capture_.intake.stopping() ||
      (transaction_.lsn == position.commit_lsn && event.ordinal <= position.ordinal))
    return core::ok();
  event.lsn = transaction_.lsn;
  event.transaction = transaction_.transaction;
  event.time = transaction_.time;
  position.commit_lsn = event.lsn;
  position.ordinal = event.ordinal;
  return writer_.add(*layout, event) ? core::ok() : push_();
}

}  // namespace flexi::connectors::postgres
