// SPDX-License-Identifier: Apache-2.0
// The shared journal's tables, format 3 (see postgres_format.hpp). They mirror those of schema.cpp, and are created in
// the role's default schema.
//
// Invariants
//   - A flow's batches, keys and held rows are written under its advisory lock. Offsets are therefore committed in
//   order, and no reader can
//     pass a batch that commits late.
//   - A transaction of the journal is one statement, whose parts all depend on its fences.
//   - A fence holds only in the generation that granted its lease (see postgres_generation.hpp).
// Recovery: there is none. After an unknown outcome, the pipeline acquires its lease again, which waits for the
// statement in doubt.
#include <fmt/format.h>

#include "stores/journal/postgres_format.hpp"
#include "stores/journal/postgres_generation.hpp"
#include "stores/journal/postgres_pool.hpp"

namespace flexi::stores::journal {

using core::Result;

namespace {

constexpr std::chrono::milliseconds kSchemaTimeout{20'000};

// Rows that change with every commit have room for heap-only updates. Batches are already compressed, and are vacuumed
// early, so that their space is reused.
constexpr const char* kCreateTables = R"(
DO $$ BEGIN
PERFORM pg_advisory_xact_lock(hashtext('flexi_journal_state'));
IF EXISTS (SELECT FROM pg_class WHERE relname = 'flexi_journal_state' AND pg_table_is_visible(oid)) THEN RETURN; END IF;
CREATE TABLE flexi_journal_state(one boolean PRIMARY KEY CHECK (one), format bigint NOT NULL, epoch bytea NOT NULL, configuration bigint NOT NULL);
INSERT INTO flexi_journal_state VALUES (true, 3, convert_to(lpad(to_hex((random() * 2147483647)::int), 8, '0') || lpad(to_hex((random() * 2147483647)::int), 8, '0'), 'UTF8'), 0);
CREATE TABLE flexi_journal_flows(
  id bigint PRIMARY KEY, action bytea NOT NULL, first_action bytea NOT NULL, end_offset bigint NOT NULL, bytes bigint NOT NULL,
  version bigint NOT NULL DEFAULT 1) WITH (fillfactor = 30);
CREATE TABLE flexi_journal_sources(
  id bigint PRIMARY KEY, flow bigint NOT NULL, identity bytea NOT NULL, retired bigint NOT NULL, first_action bytea NOT NULL, first_display bytea NOT NULL,
  id_seed bytea NOT NULL, reader bytea NOT NULL, checkpoint bytea NOT NULL, digest_ids_left bigint NOT NULL) WITH (fillfactor = 30);
CREATE TABLE flexi_journal_cursors(
  id bigint PRIMARY KEY, flow bigint NOT NULL, identity bytea NOT NULL, parked bigint NOT NULL, progress bytea NOT NULL, paused bytea NOT NULL,
  end_offset bigint NOT NULL, accepted bigint NOT NULL, delivered bigint NOT NULL, filtered bigint NOT NULL, expired bigint NOT NULL,
  discarded bigint NOT NULL, dead bigint NOT NULL, delayed bigint NOT NULL, pending bigint NOT NULL, duplicates bigint NOT NULL,
  redelivered bigint NOT NULL, pending_bytes bigint NOT NULL, held_bytes bigint NOT NULL, version bigint NOT NULL DEFAULT 1) WITH (fillfactor = 30);
CREATE TABLE flexi_journal_pauses(endpoint bigint PRIMARY KEY, reason bytea NOT NULL);
CREATE TABLE flexi_journal_batches(
  flow bigint, first_offset bigint NOT NULL, end_offset bigint, targets bytea NOT NULL, appended_at bigint NOT NULL, hops bytea NOT NULL,
  bytes bigint NOT NULL, data bytea NOT NULL, PRIMARY KEY (flow, end_offset))
  WITH (autovacuum_vacuum_scale_factor = 0.02, toast.autovacuum_vacuum_scale_factor = 0.02, toast.autovacuum_vacuum_cost_delay = 0);
ALTER TABLE flexi_journal_batches ALTER data SET STORAGE EXTERNAL;
CREATE TABLE flexi_journal_spans(flow bigint, batch bigint, low bigint, high bigint NOT NULL, width bigint NOT NULL, PRIMARY KEY (flow, batch, low));
CREATE INDEX ON flexi_journal_spans(width, low);
CREATE TABLE flexi_journal_keys(
  flow bigint, at_offset bigint, id bytea NOT NULL, digest bigint NOT NULL, targets bytea NOT NULL, at bigint NOT NULL, expires_at bigint NOT NULL,
  PRIMARY KEY (flow, at_offset));
CREATE INDEX ON flexi_journal_keys(id);
CREATE TABLE flexi_journal_held(
  serial bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, flow bigint NOT NULL, cursor bigint NOT NULL, id bytea NOT NULL, state bigint NOT NULL,
  at bigint NOT NULL, attempts bigint NOT NULL, reason bytea NOT NULL, entry bytea NOT NULL);
CREATE INDEX ON flexi_journal_held(id);
CREATE INDEX ON flexi_journal_held(state, at, serial);
CREATE INDEX ON flexi_journal_held(cursor, state, at, serial);
CREATE TABLE flexi_journal_deliveries(
  flow bigint NOT NULL, cursor bigint, first_offset bigint NOT NULL, end_offset bigint, at bigint NOT NULL, outcomes bytea NOT NULL,
  replies bytea NOT NULL, PRIMARY KEY (cursor, end_offset));
CREATE TABLE flexi_journal_seen(source bigint, serial bigint, ids bytea NOT NULL, PRIMARY KEY (source, serial));
ALTER TABLE flexi_journal_seen ALTER ids SET STORAGE EXTERNAL;
CREATE TABLE flexi_journal_attempts(
  flow bigint NOT NULL, cursor bigint NOT NULL, id bytea NOT NULL, number bigint NOT NULL, at bigint NOT NULL, duration_us bigint NOT NULL,
  status bigint NOT NULL, reason bytea NOT NULL, body bytea NOT NULL);
CREATE INDEX ON flexi_journal_attempts(id, cursor, number);
CREATE INDEX ON flexi_journal_attempts(flow, at);
CREATE TABLE flexi_journal_nodes(
  id bytea PRIMARY KEY, name bytea NOT NULL, configured bytea NOT NULL, offered bytea NOT NULL, report bytea NOT NULL, seen_at bigint NOT NULL,
  expires_at bigint NOT NULL, version bigint NOT NULL DEFAULT 1) WITH (fillfactor = 30);
CREATE TABLE flexi_journal_leases(
  endpoint bigint, slot bigint, node bytea NOT NULL, token bigint NOT NULL, server bigint NOT NULL, retries bigint NOT NULL,
  PRIMARY KEY (endpoint, slot));
END $$)";

}  // namespace

Result<std::string> ensure_schema(JournalSession& connection) {
  const std::string select = "SELECT format, " + kEpochColumn + " FROM flexi_journal_state";
  auto state = connection.ask(select, {}, kSchemaTimeout);
  if (!state && connection.state() == "42P01") {
    FLEXI_TRY(connection.run(std::string("BEGIN ISOLATION LEVEL READ COMMITTED;") + kCreateTables + "; COMMIT",
                             kSchemaTimeout));
    state = connection.ask(select, {}, kSchemaTimeout);
  }
  FLEXI_TRY(const auto rows, std::move(state));
  if (rows.size() == 0)
    return core::unavailable(
        "flexi_journal_state is empty: restore the journal, or drop its tables to begin a new one");
  if (rows.integer(0, 0) > kSharedFormat)
    return core::unavailable("it has the format of a later release: upgrade this process");
  if (rows.integer(0, 0) < kSharedFormat) {
    const auto raise = fmt::format("UPDATE flexi_journal_state SET format = {0} WHERE format < {0}", kSharedFormat);
    FLEXI_TRY(connection.run(raise, kSchemaTimeout));
  }
  FLEXI_TRY(connection.run(begin_generation_statement(Unmarked::is_current), kSchemaTimeout));
  return std::string(rows.bytes(0, 1));
}

}  // namespace flexi::stores::journal
