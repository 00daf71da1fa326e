// SPDX-License-Identifier: Apache-2.0
#include "stores/journal/postgres_queries.hpp"

#include "core/error_codes.hpp"
#include "core/rereadable_source.hpp"
#include "stores/journal/encoding.hpp"
#include "stores/journal/postgres_format.hpp"
#include "stores/journal/postgres_generation.hpp"

namespace flexi::stores::journal {

using core::Offset;
using core::Result;
using core::RowId;

namespace {

constexpr std::int64_t kMaxPageBytes = 8 << 20;
constexpr std::size_t kMaxPageRows = 512, kMaxKeysPerPurge = 2048;
const std::string kBatchColumns = "flow, first_offset, end_offset, targets, appended_at, hops, bytes";

/// Offsets are unsigned, and their limit is used as "no limit".
std::int64_t as_bigint(Offset offset) {
  return static_cast<std::int64_t>(std::min<Offset>(offset, std::numeric_limits<std::int64_t>::max()));
}

core::BatchRow batch_of(Fields& f) {
  return {.flow = f.number(),
          .first = f.offset(),
          .end = f.offset(),
          .targets = decode_targets(f.view()),
          .appended_at = f.time(),
          .hops = f.bytes(),
          .bytes = f.number()};
}

Result<core::BatchRow> whole_batch_of(Fields& f) {
  auto row = batch_of(f);
  const auto data = f.view();
  if (data.starts_with(kLocatorMark)) {
    row.locator = data.substr(1);
    return row;
  }
  FLEXI_TRY(decompress_batch(row, data));
  return row;
}

const std::string kLocatorColumn =
    "CASE WHEN length(data) > bytes / 2 THEN ''::bytea WHEN get_byte(substring(data FOR "
    "1), 0) = 0 THEN substring(data FROM 2) ELSE ''::bytea END";

core::BatchRow listed_batch_of(Fields& f) {
  auto row = batch_of(f);
  row.locator = f.bytes();
  return row;
}

core::HeldRow held_of(Fields& f) {
  return {.serial = f.number(),
          .flow = f.number(),
          .cursor = f.number(),
          .id = f.bytes(),
          .state = static_cast<core::HeldRow::State>(f.number()),
          .at = f.time(),
          .attempts = f.number(),
          .reason = f.bytes(),
          .entry = f.bytes()};
}

core::SeenRow seen_of(Fields& f) { return {f.number(), f.number(), decode_ids(f.view())}; }

/// The first rows of a query, until their sizes reach kMaxPageBytes.
std::string first_page(const std::string& query, const std::string& size, const std::string& order, std::size_t rows) {
  return "SELECT * FROM (SELECT *, sum(" + size + ") OVER (ORDER BY " + order + ") - " + size + " AS earlier FROM (" +
         query + " ORDER BY " + order + " LIMIT " + std::to_string(rows) + ") q) page WHERE earlier < " +
         std::to_string(kMaxPageBytes) + " ORDER BY " + order;
}

}  // namespace

Result<std::optional<core::BatchRow>> PostgresQueries::read(RowId flow, Offset offset) {
  Parameters p;
  const auto sql = "SELECT * FROM flexi_journal_batches WHERE flow = " + p.one(flow) + " AND end_offset > " +
                   p.one(offset) + " ORDER BY end_offset LIMIT 1";
  FLEXI_TRY(auto rows, select(sql, p, whole_batch_of));
  if (rows.empty()) return std::nullopt;
  FLEXI_TRY(auto row, std::move(rows.front()));
  if (!row.batch)
    return core::with_code(core::kUnwrittenBatch, core::unavailable("messages must be read again from their source"));
  return std::optional(std::move(row));
}

Result<std::vector<core::BatchRow>> PostgresQueries::list_batches(RowId flow, Offset offset, std::size_t limit) {
  Parameters p;
  return select("SELECT " + kBatchColumns + ", " + kLocatorColumn + " FROM flexi_journal_batches WHERE flow = " +
                    p.one(flow) + " AND end_offset > " + p.one(offset) + " ORDER BY end_offset LIMIT " + p.one(limit),
                p, listed_batch_of);
}

/// Page by page, so that no connection is held while the visitor runs.
Result<void> PostgresQueries::scan(const Scan& range, const Visitor& visit) {
  for (auto first = range.first, end = range.end; first < end;) {
    Parameters p;
    const auto flow = "flow = " + p.one(range.flow), limit = p.one(as_bigint(end));
    const auto query =
        "SELECT * FROM flexi_journal_batches WHERE " + flow + " AND end_offset > " + p.one(first) +
        " AND first_offset < " + limit +
        " AND end_offset <= coalesce((SELECT min(end_offset) FROM flexi_journal_batches WHERE " + flow +
        " AND end_offset >= " + limit + "), " + limit + ") AND appended_at >= " + p.one(range.since) +
        " AND appended_at < " + p.one(range.until);
    FLEXI_TRY(const auto rows,
              pool_.ask(first_page(query, "bytes", range.newest_first ? "end_offset DESC" : "end_offset", kMaxPageRows),
                        p));
    if (rows.size() == 0) break;
    for (int i = 0; i < rows.size(); ++i) {
      Fields fields(rows, i);
      FLEXI_TRY(const auto row, whole_batch_of(fields));
      FLEXI_TRY(const bool more, row.batch ? visit(row) : true);
      if (!more) return core::ok();
      range.newest_first ? end = row.first : first = row.end;
    }
  }
  return core::ok();
}

Result<std::vector<core::AttemptRow>> PostgresQueries::find_attempts(std::string_view id) {
  Parameters p;
  return select("SELECT * FROM flexi_journal_attempts WHERE id = " + p.one(id) + " ORDER BY at, number", p,
                [](Fields& f) {
                  return core::AttemptRow{
                      .flow = f.number(),
                      .cursor = f.number(),
                      .id = f.bytes(),
                      .number = f.number(),
                      .at = f.time(),
                      .duration = std::chrono::microseconds(f.number()),
                      .status = static_cast<int>(f.number()),
                      .reason = f.bytes(),
                      .body = f.bytes()};
                });
}

Result<std::vector<core::SpanRow>> PostgresQueries::find_spans(std::uint64_t position) {
  Parameters p;
  const auto wanted = p.one(position / 4);
  return select("SELECT s.* FROM generate_series(0, 62) w, LATERAL (SELECT flow, batch, low, high FROM "
                "flexi_journal_spans WHERE width = w AND low BETWEEN " +
                    wanted + " - (1::bigint << w) AND " + wanted + " AND high >= " + wanted + " OFFSET 0) s",
                p, [](Fields& f) { return core::SpanRow{f.number(), f.offset(), f.offset() * 4, f.offset() * 4 + 3}; });
}

/// OFFSET 0 keeps the planner to one index lookup per id. Its statistics lag behind a table that grows quickly.
Result<std::vector<core::KeyRow>> PostgresQueries::find_keys(RowId flow, std::span<const std::string_view> ids) {
  Parameters p;
  const auto sql =
      "SELECT k.* FROM unnest(" + p.array(ids, std::identity()) +
      ") WITH ORDINALITY given(id, place), LATERAL (SELECT * FROM flexi_journal_keys WHERE id = given.id OFFSET 0) k";
  return select(sql + (flow == 0 ? "" : " WHERE k.flow = " + p.one(flow)) + " ORDER BY place, k.flow, at_offset", p,
                [](Fields& f) {
                  return core::KeyRow{.flow = f.number(),
                                      .offset = f.offset(),
                                      .id = f.bytes(),
                                      .digest = f.offset(),
                                      .targets = decode_targets(f.view()),
                                      .at = f.time(),
                                      .expires_at = f.time()};
                });
}

Result<std::vector<core::HeldRow>> PostgresQueries::find_held(std::string_view id) {
  Parameters p;
  return select("SELECT * FROM flexi_journal_held WHERE id = " + p.one(id) + " ORDER BY serial", p, held_of);
}

Result<std::vector<core::HeldRow>> PostgresQueries::list_held(const HeldQuery& wanted) {
  Parameters p;
  auto query = "SELECT * FROM flexi_journal_held WHERE state = " + p.one(wanted.state) + " AND (at, serial) < (" +
               p.one(wanted.before.first) + ", " + p.one(wanted.before.second) + ") AND (at, serial) > (" +
               p.one(wanted.after.first) + ", " + p.one(wanted.after.second) + ")";
  if (wanted.cursor != 0) query += " AND cursor = " + p.one(wanted.cursor);
  return select(first_page(query, "length(entry)", wanted.newest_first ? "at DESC, serial DESC" : "at, serial",
                           wanted.limit),
                p, held_of);
}

Result<std::optional<core::DeliveryRow>> PostgresQueries::find_delivery(RowId, RowId cursor, Offset offset) {
  Parameters p;
  const auto sql = "SELECT * FROM flexi_journal_deliveries WHERE cursor = " + p.one(cursor) + " AND end_offset > " +
                   p.one(offset) + " ORDER BY end_offset LIMIT 1";
  FLEXI_TRY(auto rows, select(sql, p, [](Fields& f) {
              return core::DeliveryRow{.flow = f.number(),
                                       .cursor = f.number(),
                                       .first = f.offset(),
                                       .end = f.offset(),
                                       .at = f.time(),
                                       .outcomes = f.bytes(),
                                       .replies = f.bytes()};
            }));
  if (rows.empty() || rows.front().first > offset) return std::nullopt;
  return std::optional(std::move(rows.front()));
}

Result<std::vector<core::SeenRow>> PostgresQueries::load_seen(RowId source) {
  Parameters p;
  return select("SELECT * FROM flexi_journal_seen WHERE source = " + p.one(source) + " ORDER BY serial", p, seen_of);
}

Result<std::vector<core::SeenRow>> PostgresQueries::load_seen_from(RowId source,
                                                                   std::span<const std::int64_t> first_serials) {
  Parameters p;
  const auto shift = " << " + std::to_string(core::SeenRow::kSlotShift);
  return select("SELECT s.* FROM flexi_journal_leases l, LATERAL (SELECT * FROM flexi_journal_seen WHERE source = "
                "l.endpoint AND serial >= coalesce((" +
                    p.array(first_serials, std::identity()) + ")[slot + 1], slot" + shift +
                    ") AND serial < ((slot + 1)" + shift + ") OFFSET 0) s WHERE l.endpoint = " + p.one(source) +
                    " ORDER BY serial",
                p, seen_of);
}

Result<std::optional<core::Journal::FormerSource>> PostgresQueries::find_former_source(std::string_view action,
                                                                                       std::string_view display) {
  if (!former_) return std::nullopt;
  return former_->find_former_source(action, display);
}

Result<Offset> PostgresQueries::purge(const core::Transaction::Range& range, core::Timestamp before, Offset below) {
  Parameters p;
  const auto flow = "flow = " + p.one(range.flow), first = p.one(range.first), time = p.one(before);
  const auto keys = "flexi_journal_keys k WHERE " + flow + " AND at_offset >= " + first,
             cursors = "(SELECT id FROM flexi_journal_cursors WHERE " + flow + ")";
  const auto finished_recently =
      "EXISTS (SELECT FROM " + cursors +
      " c, LATERAL (SELECT * FROM flexi_journal_deliveries WHERE cursor = c.id AND end_offset > at_offset ORDER BY "
      "end_offset LIMIT 1) d"
      " WHERE d.first_offset <= at_offset AND d.at >= " +
      time + ")";
  const auto limit = p.one(range.end), most = std::to_string(kMaxKeysPerPurge);
  // The gap before a generation's first offset holds no records, so it must not push keys out.
  const auto given = p.one(below),
             first_kept = "CASE WHEN " + given + " < " + kFirstOffset + " THEN 0 ELSE " + given + " END";
  FLEXI_TRY(const auto stop,
            pool_.ask("SELECT coalesce((SELECT at_offset FROM (SELECT at_offset, at, row_number() OVER (ORDER BY "
                      "at_offset) AS number FROM " +
                          keys + " AND at_offset < " + limit + " ORDER BY at_offset LIMIT " + most +
                          " + 1) k WHERE number > " + most + " OR (at_offset >= " + first_kept + " AND (at >= " + time +
                          " OR " + finished_recently + ")) ORDER BY at_offset LIMIT 1), " + limit + ")",
                      p));
  const auto end = static_cast<Offset>(stop.integer(0, 0));
  if (end == range.first) return end;
  Parameters bounds;
  for (const auto number : {static_cast<Offset>(range.flow), range.first, end}) bounds.one(number);
  FLEXI_TRY(pool_.ask(
      "DELETE FROM flexi_journal_keys k WHERE flow = $1::bigint AND at_offset >= $2::bigint AND at_offset < $3::bigint"
      " AND NOT EXISTS (SELECT FROM flexi_journal_held h WHERE h.id = k.id AND h.flow = k.flow)",
      bounds));
  FLEXI_TRY(pool_.ask("DELETE FROM flexi_journal_deliveries d WHERE cursor = ANY(ARRAY(SELECT id FROM "
                      "flexi_journal_cursors WHERE flow = $1::bigint))"
                      " AND end_offset > $2::bigint AND end_offset <= $3::bigint"
                      " AND NOT EXISTS (SELECT FROM flexi_journal_keys k WHERE k.flow = $1 AND at_offset >= "
                      "d.first_offset AND at_offset < d.end_offset OFFSET 0)"
                      " AND NOT EXISTS (SELECT FROM flexi_journal_batches b WHERE b.flow = $1 AND b.end_offset > "
                      "d.first_offset AND b.end_offset <= d.end_offset OFFSET 0)",
                      bounds));
  return end;
}

}  // namespace flexi::stores::journal
