// SPDX-License-Identifier: Apache-2.0
#include "stores/journal/tables.hpp"

namespace flexi::stores::journal {

using core::Result;

namespace {

constexpr drivers::sqlite::Migration kMigrations[] = {
    {1, R"(
  CREATE TABLE journal_state(one INTEGER PRIMARY KEY CHECK(one = 1), epoch TEXT NOT NULL, ids_imported INTEGER NOT NULL);
  INSERT INTO journal_state VALUES(1, lower(hex(randomblob(8))), 0);
  CREATE TABLE journal_flows(id INTEGER PRIMARY KEY, action TEXT NOT NULL, first_action TEXT NOT NULL, end_offset INTEGER NOT NULL, bytes INTEGER NOT NULL);
  CREATE TABLE journal_sources(
    id INTEGER PRIMARY KEY, flow INTEGER NOT NULL, identity BLOB NOT NULL, retired INTEGER NOT NULL, first_action TEXT NOT NULL,
    first_display TEXT NOT NULL, id_seed TEXT NOT NULL, reader TEXT NOT NULL, checkpoint BLOB NOT NULL, digest_ids_left INTEGER NOT NULL);
  CREATE TABLE journal_cursors(
    id INTEGER PRIMARY KEY, flow INTEGER NOT NULL, identity BLOB NOT NULL, parked INTEGER NOT NULL, progress BLOB NOT NULL, end_offset INTEGER NOT NULL,
    accepted INTEGER NOT NULL, delivered INTEGER NOT NULL, filtered INTEGER NOT NULL, expired INTEGER NOT NULL, discarded INTEGER NOT NULL,
    dead INTEGER NOT NULL, delayed INTEGER NOT NULL, pending INTEGER NOT NULL, duplicates INTEGER NOT NULL, redelivered INTEGER NOT NULL,
    pending_bytes INTEGER NOT NULL, held_bytes INTEGER NOT NULL);
  CREATE TABLE journal_batches(
    flow INTEGER NOT NULL, first_offset INTEGER NOT NULL, end_offset INTEGER NOT NULL, targets BLOB NOT NULL, appended_at INTEGER NOT NULL,
    hops TEXT NOT NULL, bytes INTEGER NOT NULL, data BLOB NOT NULL, UNIQUE(flow, end_offset));
  -- Positions are divided by 4 to keep sums within a signed integer. Spans may overlap; `width`, the bit length of high - low, bounds the search.
  CREATE TABLE journal_spans(
    flow INTEGER NOT NULL, batch INTEGER NOT NULL, low INTEGER NOT NULL, high INTEGER NOT NULL, width INTEGER NOT NULL,
    PRIMARY KEY(flow, batch, low)) WITHOUT ROWID;
  CREATE INDEX journal_spans_by_position ON journal_spans(width, low, high);
  CREATE TABLE journal_keys(
    flow INTEGER NOT NULL, at_offset INTEGER NOT NULL, id TEXT NOT NULL, digest INTEGER NOT NULL, targets BLOB NOT NULL, at INTEGER NOT NULL,
    expires_at INTEGER NOT NULL, PRIMARY KEY(flow, at_offset)) WITHOUT ROWID;
  CREATE TABLE journal_key_index(hash INTEGER NOT NULL, flow INTEGER NOT NULL, at_offset INTEGER NOT NULL, PRIMARY KEY(hash, flow, at_offset)) WITHOUT ROWID;
  CREATE TABLE journal_indexed(flow INTEGER PRIMARY KEY, end_offset INTEGER NOT NULL);
  CREATE TABLE journal_held(
    serial INTEGER PRIMARY KEY, flow INTEGER NOT NULL, cursor INTEGER NOT NULL, id TEXT NOT NULL, state INTEGER NOT NULL, at INTEGER NOT NULL,
    attempts INTEGER NOT NULL, reason TEXT NOT NULL, entry BLOB NOT NULL);
  CREATE INDEX journal_held_by_id ON journal_held(id);
  CREATE INDEX journal_held_by_time ON journal_held(state, at);
  CREATE INDEX journal_held_by_cursor ON journal_held(cursor, state, at);
  CREATE TABLE journal_deliveries(
    flow INTEGER NOT NULL, cursor INTEGER NOT NULL, first_offset INTEGER NOT NULL, end_offset INTEGER NOT NULL, at INTEGER NOT NULL,
    outcomes BLOB NOT NULL, PRIMARY KEY(cursor, end_offset)) WITHOUT ROWID;
  CREATE TABLE journal_seen(source INTEGER NOT NULL, serial INTEGER NOT NULL, ids BLOB NOT NULL, UNIQUE(source, serial));
)"},
    {2, R"(
  CREATE TABLE journal_pauses(endpoint INTEGER PRIMARY KEY, reason TEXT NOT NULL);
  CREATE TABLE journal_attempts(
    flow INTEGER NOT NULL, cursor INTEGER NOT NULL, id TEXT NOT NULL, number INTEGER NOT NULL, at INTEGER NOT NULL, duration_us INTEGER NOT NULL,
    status INTEGER NOT NULL, reason TEXT NOT NULL, body BLOB NOT NULL);
  CREATE INDEX journal_attempts_by_id ON journal_attempts(id, cursor, number);
  CREATE INDEX journal_attempts_by_time ON journal_attempts(flow, at);
)"},
    // Entries may have an origin, a cell format and an input id, which 0.2.0 would misread.
    {3, "SELECT 1"}};

}  // namespace

std::span<const drivers::sqlite::Migration> migrations() { return kMigrations; }

Result<bool> has_table(Connection& connection, std::string_view name) {
  return query(connection, "SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = ?", name).step();
}

Result<core::Journal::Snapshot> load_snapshot(Connection& connection) {
  const auto read_flow = [](const Statement& row) {
    return core::FlowRow{row.integer(0), row.text(1), row.text(2), offset_at(row, 3), row.integer(4)};
  };
  const auto read_source = [](const Statement& row) {
    return core::SourceRow{
        .id = row.integer(0),
        .flow = row.integer(1),
        .identity = decode_identity(row.text_view(2)),
        .retired = row.integer(3) != 0,
        .first_action = row.text(4),
        .first_display = row.text(5),
        .id_seed = row.text(6),
        .reader = row.text(7),
        .checkpoint = row.text(8),
        .digest_ids_left = row.integer(9)};
  };
  const auto read_cursor = [](const Statement& row) {
    core::CursorRow cursor{.id = row.integer(0),
                           .flow = row.integer(1),
                           .identity = decode_identity(row.text_view(2)),
                           .parked = row.integer(3) != 0,
                           .progress = row.text(4),
                           .end = offset_at(row, 5)};
    for (int column = 6; const auto field : core::CursorCounts::fields()) cursor.counts.*field = row.integer(column++);
    return cursor;
  };
  auto state = connection.use("SELECT epoch FROM journal_state");
  FLEXI_TRY(state.step());
  core::Journal::Snapshot snapshot{state.text(0)};
  FLEXI_TRY(snapshot.flows, collect(connection.use("SELECT * FROM journal_flows ORDER BY id"), read_flow));
  FLEXI_TRY(snapshot.cursors, collect(connection.use("SELECT * FROM journal_cursors ORDER BY id"), read_cursor));
  FLEXI_TRY(snapshot.sources, collect(connection.use("SELECT * FROM journal_sources ORDER BY id"), read_source));
  FLEXI_TRY(const bool has_pauses, has_table(connection, "journal_pauses"));  // a backup is read without being migrated
  if (!has_pauses) return snapshot;
  const auto read_pause = [](const Statement& row) { return core::PauseRow{row.integer(0), row.text(1)}; };
  FLEXI_TRY(snapshot.pauses, collect(connection.use("SELECT * FROM journal_pauses"), read_pause));
  return snapshot;
}

}  // namespace flexi::stores::journal
