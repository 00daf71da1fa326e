// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/outbox.hpp"

#include <boost/endian/conversion.hpp>
#include <optional>
#include <set>

#include "drivers/endpoint/suggestion.hpp"
#include "drivers/postgres/errors.hpp"
#include "tables/write/options.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using pg::quoted_name;

namespace {

constexpr std::chrono::milliseconds kQueryTimeout{30'000};

/// `parts`: relation $1, what it selects from, and their partitions. `related` adds the parents, through which rows are
/// inserted too.
constexpr const char* kRelatedRelations = R"(
WITH RECURSIVE parts(oid) AS (
  SELECT $1::oid UNION
  SELECT next.oid FROM parts, LATERAL (
    SELECT inhrelid FROM pg_inherits WHERE inhparent = parts.oid UNION ALL
    SELECT d.refobjid FROM pg_rewrite r JOIN pg_depend d ON d.classid = 'pg_rewrite'::regclass AND d.objid = r.oid
    WHERE r.ev_class = parts.oid AND r.ev_type = '1' AND d.refclassid = 'pg_class'::regclass) AS next(oid)),
related(oid) AS (SELECT oid FROM parts UNION SELECT inhparent FROM related JOIN pg_inherits ON inhrelid = related.oid)
)";

/// COPY takes no parameters.
std::string literal(std::int64_t number) { return "'" + std::to_string(number) + "'::bigint"; }
std::string literal(std::string_view text) {
  std::string quoted = "E'";
  for (char c : text) quoted.append(c == '\'' || c == '\\' ? 2 : 1, c);
  return quoted + "'";
}

/// Whether a message is one column or the whole row depends on the table, which the address may not have meant.
std::optional<core::Diagnostic> check_payload_column(const Table& table, const SourceColumns& columns) {
  const bool has_payload = table.find(columns.payload) != nullptr;
  if (!has_payload && columns.is_payload_given && columns.payload != "none")
    return core::Diagnostic{"payload-column-guessed"_code,
                            "it has no column " + quoted_name(columns.payload) + ", so whole rows are read",
                            "to confirm that, write ?payload=none"};
  if (!has_payload || columns.is_payload_given) return {};
  for (const auto& [name, column] : table.columns)
    if (name != columns.payload && name != columns.cursor && name != tables::WriteOptions::kDefaultId)
      return core::Diagnostic{"payload-column-guessed"_code,
                              "only its column \"payload\" is read, not " + quoted_name(name),
                              "add ?payload=none for whole rows, or ?payload=payload to confirm"};
  return {};
}

/// In a row's JSON, an element that is a JSON array looks like a further dimension.
std::vector<core::Diagnostic> check_json_arrays(const Table& table, const SourceColumns& columns) {
  if (table.find(columns.payload)) return {};
  std::vector<core::Diagnostic> findings;
  for (const auto& [name, column] : table.columns)
    if (column.base_type == "json[]" || column.base_type == "jsonb[]")
      findings.push_back({"array-changed"_code,
                          "its column " + quoted_name(name) + " is " + column.base_type +
                              ", so another table stores elements that are JSON arrays as a further dimension",
                          "to keep them, read a view that casts the column to text"});
  return findings;
}

std::string is_written_since(std::int64_t horizon) {
  return "age(t.xmin) <= age('" + std::to_string(static_cast<std::uint32_t>(horizon)) + "'::xid)";
}

}  // namespace

bool Outbox::is_integer(const Column* column) {
  return column && (column->base_type == "bigint" || column->base_type == "integer" || column->base_type == "smallint");
}

Result<Outbox> Outbox::open(const TableAddress& address, Table table, const SourceColumns& columns) {
  Outbox outbox(address, std::move(table));
  FLEXI_TRY(outbox.prepare(columns));
  FLEXI_TRY(outbox.check_sequence());
  if (auto finding = check_payload_column(outbox.table_, columns)) outbox.findings_.push_back(std::move(*finding));
  for (auto& finding : check_json_arrays(outbox.table_, columns)) outbox.findings_.push_back(std::move(finding));
  FLEXI_TRY(outbox.check_dependencies());
  // Also finds a missing privilege.
  FLEXI_TRY(const auto unnumbered, outbox.query(outbox.select(", " + outbox.message_) + " IS NULL LIMIT 1"));
  if (unnumbered.size() > 0) return outbox.unsuitable_cursor("is NULL in some rows");
  return outbox;
}

Result<void> Outbox::prepare(const SourceColumns& columns) {
  cursor_name_ = columns.cursor;
  const auto* cursor = table_.find(columns.cursor);
  if (!cursor) {
    std::set<std::string> names;
    for (const auto& [name, column] : table_.columns) names.insert(name);
    return unsuitable_cursor("is missing" + drivers::suggestion(columns.cursor, std::move(names)));
  }
  if (!is_integer(cursor)) return unsuitable_cursor("is " + cursor->declared_type);
  const auto* payload = table_.find(columns.payload);
  binary_ = payload && payload->base_type == "bytea";
  reads_rows_ = !payload;
  message_ = payload ? "t." + quoted_name(columns.payload) : "row_to_json(t.*)";
  if (!binary_) message_ = "coalesce(" + message_ + "::text, 'null')";
  cursor_ = "t." + quoted_name(columns.cursor);
  FLEXI_TRY(const auto sequence, query("SELECT name FROM pg_get_serial_sequence($1::text, $2::text) AS name WHERE "
                                       "has_sequence_privilege(name, 'SELECT')",
                                       {pg::text(address_->table), pg::text(columns.cursor)}));
  if (sequence.size() > 0) sequence_ = sequence.text(0, 0);
  FLEXI_TRY(const auto privilege, query("SELECT has_table_privilege($1::text, 'SELECT')", {pg::text(address_->table)}));
  can_read_xmin_ = table_.stores_rows() && privilege.integer(0, 0) != 0;
  return core::ok();
}

std::string Outbox::select(const std::string& message) const {
  // The comparison of oids hides the rows of a table that has just replaced ours.
  return "SELECT " + cursor_ + "::bigint, " + (can_read_xmin_ ? "t.xmin" : "'0'::xid") + message + " FROM " +
         address_->table + " AS t WHERE " + literal(address_->table) + "::regclass::oid::bigint = " + literal(oid()) +
         " AND " + cursor_;
}

Result<void> Outbox::begin_read() {
  if (!reads_rows_) return core::ok();
  auto zone =
      table_.connection->run("BEGIN ISOLATION LEVEL READ COMMITTED; SELECT current_setting('TimeZone')", kQueryTimeout);
  if (!zone) return about(*address_, std::move(zone).error());
  if (auto refreshed = schema_.refresh(*table_.connection, address_->table, *address_); !refreshed)
    return about(*address_, std::move(refreshed).error());
  const auto name = zone.value().text(0, 0);
  row_ = RowJson(schema_, {.is_in_utc = name == "UTC" || name == "Etc/UTC" || name == "GMT",
                           .has_shortest_floats = table_.connection->major_version() >= 12});
  return core::ok();
}

std::string_view Outbox::message_of(std::string_view cells) { return row_.read_cells(cells) ? row_.text() : ""; }

Result<void> Outbox::check_sequence() {
  constexpr const char* kSelect =
      "SELECT seqincrement < 0, seqcache > 1, seqcycle, seqrelid::regclass::text FROM pg_sequence WHERE seqrelid = "
      "pg_get_serial_sequence($1::text, $2::text)::regclass";
  FLEXI_TRY(const auto found, query(kSelect, {pg::text(address_->table), pg::text(cursor_name_)}));
  if (found.size() == 0) return core::ok();
  if (found.integer(0, 0) != 0) return unsuitable_cursor("has a descending sequence");
  const auto alter = "To fix it: ALTER SEQUENCE " + std::string(found.text(0, 3));
  if (found.integer(0, 1) != 0)
    findings_.push_back({"sequence-unordered"_code,
                         "its sequence has a cache, so rows of concurrent sessions can be skipped",
                         alter + " CACHE 1"});
  if (found.integer(0, 2) != 0)
    findings_.push_back({"sequence-unordered"_code,
                         "its sequence cycles, so rows can be skipped or repeated once it wraps", alter + " NO CYCLE"});
  return core::ok();
}

core::Error Outbox::unsuitable_cursor(const std::string& problem) const {
  return core::invalid_argument(address_->name + ": the column \"" + cursor_name_ + "\" " + problem +
                                ": ?cursor= must name an integer column that increases from row to row, or a timestamp "
                                "or date column (cursor=none reads the table once). If there is none: ALTER TABLE " +
                                address_->table + " ADD COLUMN position bigint GENERATED ALWAYS AS IDENTITY UNIQUE");
}

Result<void> Outbox::check_dependencies() {
  constexpr const char* kSelect = R"(
SELECT (SELECT min(relname::text) FROM parts JOIN pg_class c ON c.oid = parts.oid WHERE relkind IN ('f', 'm')),
       EXISTS (SELECT FROM parts JOIN pg_rewrite r ON r.ev_class = parts.oid
               JOIN pg_depend d ON d.classid = 'pg_rewrite'::regclass AND d.objid = r.oid AND d.refclassid = 'pg_proc'::regclass),
       pg_is_in_recovery())";
  FLEXI_TRY(const auto found, query(std::string(kRelatedRelations) + kSelect, {pg::number(oid())}));
  if (found.integer(0, 2) != 0)
    return core::unavailable(address_->name +
                             ": the server is a standby, where late commits cannot be detected: name the primary");
  if (!found.is_null(0, 0))
    return core::unavailable(address_->name + ": " + quoted_name(found.text(0, 0)) +
                             " is a foreign table or a materialized view, where late commits cannot be detected: read "
                             "the underlying table instead");
  calls_functions_ = found.integer(0, 1) != 0;
  return core::ok();
}

Result<Outbox::State> Outbox::state() {
  std::string sql = "SELECT to_regclass($1::text)::oid::bigint, txid_snapshot_xmin(txid_current_snapshot())";
  if (!sequence_.empty())
    sql += ", last_value - (NOT is_called)::int, pg_relation_filenode(to_regclass($1::text))::bigint, "
           "pg_relation_filenode(tableoid)::bigint FROM " +
           sequence_;
  FLEXI_TRY(const auto row, query(sql, {pg::text(address_->table)}));
  if (sequence_.empty()) return State{.relation = row.integer(0, 0), .horizon = row.integer(0, 1)};
  return State{row.integer(0, 0), row.integer(0, 2), row.integer(0, 1), row.integer(0, 3), row.integer(0, 4)};
}

Result<Progress::Writers> Outbox::writers() {
  // INSERT locks the table before nextval(), so pg_locks lists every transaction that could fill a gap. A function in a
  // view may read any table.
  constexpr const char* kSelect = R"(
SELECT virtualtransaction::text FROM pg_locks
WHERE locktype = 'relation' AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
  AND mode NOT IN ('AccessShareLock', 'RowShareLock', 'ShareUpdateExclusiveLock') AND ($2::boolean OR relation IN (SELECT oid FROM related)))";
  FLEXI_TRY(const auto rows,
            query(std::string(kRelatedRelations) + kSelect, {pg::number(oid()), pg::truth(calls_functions_)}));
  Progress::Writers writing;
  for (int row = 0; row < rows.size(); ++row) writing.emplace(rows.text(row, 0));
  return writing;
}

Result<void> Outbox::read_after(std::int64_t number, std::size_t limit, const RowHandler& handler,
                                std::int64_t horizon) {
  FLEXI_TRY(begin_read());
  auto range = " > " + literal(number);
  if (horizon != 0) {
    const auto may_have_changed =
        can_read_xmin_ ? is_written_since(horizon)
                       : "(SELECT true FROM " + address_->table + " AS t WHERE " + cursor_ + range + " ORDER BY " +
                             cursor_ + " LIMIT 1)";
    range = " >= " + literal(number) + " AND (" + cursor_ + range + " OR " + may_have_changed + ")";
  }
  return stream(select() + range + " ORDER BY " + cursor_ + " LIMIT " + std::to_string(limit + 1), limit, handler);
}

Result<void> Outbox::read_gaps(const Progress::Gaps& gaps, std::size_t limit, const RowHandler& handler) {
  FLEXI_TRY(begin_read());
  std::string from, to;
  for (const auto& [highest, gap] : gaps) {
    from.append(from.empty() ? "" : ",").append(std::to_string(gap.from));
    to.append(to.empty() ? "" : ",").append(std::to_string(highest));
  }
  const auto limited = " LIMIT " + std::to_string(limit + 1);
  // The gaps are sorted, so the server need not sort all rows. The subqueries hide the arrays' length, which would
  // trigger JIT compilation.
  return stream("SELECT found.* FROM unnest((SELECT '{" + from + "}'::bigint[]), (SELECT '{" + to +
                    "}'::bigint[])) WITH ORDINALITY AS gap(a, b, ordinal) CROSS JOIN LATERAL (" + select() +
                    " BETWEEN gap.a AND gap.b ORDER BY " + cursor_ + limited +
                    ") AS found(number, written_by) ORDER BY gap.ordinal, found.number" + limited,
                limit, handler);
}

Result<std::optional<std::int64_t>> Outbox::last_row_before(std::int64_t horizon, std::int64_t limit) {
  FLEXI_TRY(const auto row, query("SELECT max(" + cursor_ + ")::bigint FROM " + address_->table + " AS t WHERE " +
                                      cursor_ + " <= $1::bigint AND age(t.xmin) > age($2::xid)",
                                  {pg::number(limit), pg::number(static_cast<std::uint32_t>(horizon))}));
  return row.is_null(0, 0) ? std::nullopt : std::optional(row.integer(0, 0));
}

Result<bool> Outbox::is_newer_than_indexes(std::int64_t number) {
  if (!table_.stores_rows()) return false;
  FLEXI_TRY(const auto rows,
            query("SELECT FROM " + address_->table + " AS t JOIN pg_index i ON i.indrelid = t.tableoid WHERE " +
                      cursor_ + " = $1::bigint AND age(t.xmin) < age(i.xmin)",
                  {pg::number(number)}));
  return rows.size() > 0;
}

Result<bool> Outbox::is_written_by_migration(std::int64_t number) {
  if (!can_read_xmin_) return false;
  // System columns are as old as the table, which may have been filled in the transaction that created it.
  FLEXI_TRY(const auto rows,
            query("SELECT FROM " + address_->table + " AS t JOIN pg_attribute a ON a.attrelid = t.tableoid WHERE " +
                      cursor_ + " = $1::bigint AND a.xmin = t.xmin HAVING min(a.attnum) > 0",
                  {pg::number(number)}));
  return rows.size() > 0;
}

Result<bool> Outbox::is_empty() {
  FLEXI_TRY(const auto rows, query("SELECT FROM " + address_->table + " LIMIT 1"));
  return rows.size() == 0;
}

Result<std::optional<Outbox::HighestRow>> Outbox::highest_row(std::int64_t limit, std::int64_t horizon) {
  const auto is_new = can_read_xmin_ && horizon != 0 ? is_written_since(horizon) : "true";
  FLEXI_TRY(const auto rows,
            query("SELECT " + cursor_ + "::bigint, " + is_new + " FROM " + address_->table + " AS t WHERE " + cursor_ +
                      " <= $1::bigint ORDER BY " + cursor_ + " DESC LIMIT 1",
                  {pg::number(limit)}));
  if (rows.size() == 0) return std::optional<HighestRow>();
  return std::optional(HighestRow{.number = rows.integer(0, 0), .may_be_new = rows.integer(0, 1) != 0});
}

Result<pg::Rows> Outbox::query(const std::string& sql, const std::vector<pg::Value>& values) {
  auto rows = table_.connection->ask(sql, values, kQueryTimeout);
  if (!rows && table_.connection->state() == "42501")
    return core::permission_denied(address_->name + ": the role lacks a privilege: it needs SELECT on " +
                                       address_->table,
                                   rows.error().detail);
  if (!rows) return about(*address_, std::move(rows).error());
  return rows;
}

/// Binary COPY sends one row per message: the field count (2 bytes), then each field after its length (4 bytes, -1 for
/// NULL). A file header precedes the first row, and a field count of -1 follows the last.
Result<void> Outbox::stream(const std::string& sql, std::size_t limit, const RowHandler& handler) {
  constexpr std::size_t kFileHeaderBytes = 19, kNumberAt = 6, kXminAt = 18, kLengthAt = 22, kMessageAt = 26;
  std::size_t header_bytes = kFileHeaderBytes, rows = 0;
  // A row is held back until the next one has another number: a checkpoint between two equal ones would skip the
  // second.
  std::int64_t number = 0;
  std::string message;
  bool is_null = false, repeated = false, is_damaged = false;
  const auto release = [&] {
    if (rows == 0 || rows > limit || repeated) return;
    if (reads_rows_ && !has_cells_) handler(number, row_.text());
    else handler(number, is_null ? std::nullopt : std::optional<std::string_view>(message));
  };
  const auto on_row = [&](std::string_view row) {
    row.remove_prefix(std::min(row.size(), std::exchange(header_bytes, 0)));
    if (row.size() < kMessageAt || repeated || is_damaged) return;
    const auto* bytes = reinterpret_cast<const unsigned char*>(row.data());
    const auto next = boost::endian::load_big_s64(bytes + kNumberAt);
    repeated = rows > 0 && next == number;
    release();
    ++rows;
    number = next;
    xmin_ = boost::endian::load_big_u32(bytes + kXminAt);
    if (reads_rows_) {
      const bool wants_cells = keeps_cells_ && !has_needed_json_;
      has_cells_ = wants_cells && row_.to_cells(row.substr(kLengthAt), message);
      if (has_cells_) return;
      has_needed_json_ |= wants_cells;
      is_damaged = !row_.read(row.substr(kLengthAt));
      has_lost_bounds_ |= row_.has_lost_bounds();
      return;
    }
    is_null = boost::endian::load_big_s32(bytes + kLengthAt) < 0;
    message = row.substr(kMessageAt);
  };
  auto copied =
      table_.connection->copy_out("COPY (" + sql + ") TO STDOUT (FORMAT binary)" + (reads_rows_ ? "; COMMIT" : ""),
                                  on_row, kQueryTimeout);
  if (!copied && copied.error().code == pg::kInvalidText)  // a SQL_ASCII database stores any bytes
    copied.error().message =
        (rows > 0 ? "the row after " + cursor_name_ + " " + std::to_string(number) : "the next row") +
        " is not valid UTF-8 (reading resumes once it is corrected)";
  if (!copied) return about(*address_, std::move(copied).error());
  if (is_damaged)
    return core::unavailable(address_->name + ": the server has sent a row that does not fit its columns");
  if (repeated) return unsuitable_cursor("is " + std::to_string(number) + " in several rows");
  release();
  return core::ok();
}

}  // namespace flexi::connectors::postgres
