// SPDX-License-Identifier: Apache-2.0
#include <bit>

#include "stores/journal/tables.hpp"

namespace flexi::stores::journal {

using core::Result;
using core::Transaction;

namespace {

Result<void> write_endpoints(Connection& c, const Transaction& transaction) {
  for (const auto& row : transaction.flows) {
    FLEXI_TRY(query(c, "REPLACE INTO journal_flows VALUES(?, ?, ?, ?, ?)", row.id, row.action, row.first_action,
                    row.end, row.bytes)
                  .run());
  }
  for (const auto& row : transaction.sources) {
    FLEXI_TRY(query(c, "REPLACE INTO journal_sources VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", row.id, row.flow,
                    Blob{encode_identity(row.identity)}, row.retired, row.first_action, row.first_display, row.id_seed,
                    row.reader, Blob{row.checkpoint}, row.digest_ids_left)
                  .run());
  }
  for (const auto& row : transaction.cursors) {
    constexpr auto kSql = "INSERT INTO journal_cursors VALUES(?1, ?2, ?3, ?4, ?5, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, "
                          "0) ON CONFLICT DO UPDATE SET identity = ?3, parked = ?4";
    FLEXI_TRY(query(c, kSql, row.id, row.flow, Blob{encode_identity(row.identity)}, row.parked, Blob{row.progress})
                  .run());
  }
  for (const auto& row : transaction.pauses) {
    FLEXI_TRY(row.reason.empty()
                  ? query(c, "DELETE FROM journal_pauses WHERE endpoint = ?", row.endpoint).run()
                  : query(c, "REPLACE INTO journal_pauses VALUES(?, ?)", row.endpoint, row.reason).run());
  }
  for (const auto& change : transaction.changes) {
    constexpr auto kSql =
        "UPDATE journal_cursors SET end_offset = max(end_offset, ?2), progress = coalesce(?3, progress), accepted = "
        "accepted + ?, delivered = delivered + ?, filtered = filtered + ?, expired = expired + ?, discarded = "
        "discarded + ?, dead = dead + ?, delayed = delayed + ?, pending = pending + ?, duplicates = duplicates + ?, "
        "redelivered = redelivered + ?, pending_bytes = pending_bytes + ?, held_bytes = held_bytes + ? WHERE id = ?1";
    auto update = query(c, kSql, change.cursor, change.end);
    change.progress ? update.bind_blob(3, *change.progress) : update.bind_null(3);
    for (int index = 4; const auto field : core::CursorCounts::fields()) update.bind(index++, change.added.*field);
    FLEXI_TRY(update.run());
  }
  return core::ok();
}

Result<void> write_batches(Connection& c, const Transaction& transaction, const std::vector<std::string>& compressed) {
  for (auto data = compressed.begin(); const auto& row : transaction.batches) {
    const auto targets = encode_targets(row.targets);
    auto insert = query(c, "INSERT INTO journal_batches VALUES(?, ?, ?, ?, ?, ?, ?, ?)", row.flow, row.first, row.end,
                        Blob{targets}, row.appended_at, row.hops, row.bytes);
    // The type of `data` tells a locator from records.
    if (row.locator.empty()) insert.bind_blob(8, *data);
    else insert.bind(8, std::string_view(row.locator));
    ++data;
    FLEXI_TRY(insert.run());
  }
  for (const auto& row : transaction.spans) {
    const auto low = row.low / 4, high = row.high / 4;
    FLEXI_TRY(query(c, "INSERT INTO journal_spans VALUES(?, ?, ?, ?, ?)", row.flow, row.batch, low, high,
                    std::bit_width(high - low))
                  .run());
  }
  for (const auto& row : transaction.keys) {
    FLEXI_TRY(query(c, "REPLACE INTO journal_keys VALUES(?, ?, ?, ?, ?, ?, ?)", row.flow, row.offset, row.id,
                    row.digest, Blob{encode_targets(row.targets)}, row.at, row.expires_at)
                  .run());
  }
  for (const auto& row : transaction.seen) {
    const Blob ids{encode_ids(row.ids)};
    FLEXI_TRY(row.ids.empty()
                  ? query(c, "DELETE FROM journal_seen WHERE source = ? AND serial = ?", row.source, row.serial).run()
                  : query(c, "INSERT INTO journal_seen VALUES(?, ?, ?)", row.source, row.serial, ids).run());
  }
  return core::ok();
}

Result<void> write_outcomes(Connection& c, const Transaction& transaction) {
  for (const auto serial : transaction.released) {
    FLEXI_TRY(query(c, "DELETE FROM journal_held WHERE serial = ?", serial).run());
  }
  for (const auto& row : transaction.held) {
    FLEXI_TRY(query(c, "INSERT INTO journal_held VALUES(NULL, ?, ?, ?, ?, ?, ?, ?, ?)", row.flow, row.cursor, row.id,
                    static_cast<int>(row.state), row.at, row.attempts, row.reason, Blob{row.entry})
                  .run());
  }
  for (const auto& row : transaction.deliveries) {
    FLEXI_TRY(query(c, "INSERT INTO journal_deliveries VALUES(?, ?, ?, ?, ?, ?)", row.flow, row.cursor, row.first,
                    row.end, row.at, Blob{row.outcomes})
                  .run());
  }
  return core::ok();
}

Result<void> write_attempts(Connection& c, const Transaction& transaction) {
  for (const auto& [flow, before] : transaction.expired_attempts) {
    FLEXI_TRY(query(c, "DELETE FROM journal_attempts WHERE flow = ? AND at < ?", flow, before).run());
  }
  for (const auto& row : transaction.attempts) {
    FLEXI_TRY(query(c, "INSERT INTO journal_attempts VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?)", row.flow, row.cursor, row.id,
                    row.number, row.at, row.duration.count(), row.status, row.reason, Blob{row.body})
                  .run());
    if (const auto dropped = row.number - core::AttemptRow::kLastKept; dropped > core::AttemptRow::kFirstKept) {
      FLEXI_TRY(query(c, "DELETE FROM journal_attempts WHERE id = ? AND cursor = ? AND number = ?", row.id, row.cursor,
                      dropped)
                    .run());
    }
  }
  return core::ok();
}

Result<void> delete_batches(Connection& c, const std::vector<Transaction::Range>& ranges) {
  for (const auto& [flow, first, end] : ranges) {
    FLEXI_TRY(query(c, "DELETE FROM journal_batches WHERE flow = ? AND end_offset > ? AND end_offset <= ?", flow, first,
                    end)
                  .run());
    FLEXI_TRY(query(c, "DELETE FROM journal_spans WHERE flow = ? AND batch >= ? AND batch < ?", flow, first, end)
                  .run());
  }
  return core::ok();
}

/// Debian's SQLite overwrites freed pages with zeros, which would double the bytes written for every batch.
Result<void> trim(Connection& c, const std::vector<Transaction::Range>& ranges) {
  if (ranges.empty()) return core::ok();
  FLEXI_TRY(const bool overwrites, c.use("SELECT 1 FROM pragma_secure_delete WHERE secure_delete = 1").step());
  if (!overwrites) return delete_batches(c, ranges);
  FLEXI_TRY(c.execute("PRAGMA secure_delete = FAST"));
  const auto deleted = delete_batches(c, ranges);
  FLEXI_TRY(c.execute("PRAGMA secure_delete = ON"));
  return deleted;
}

}  // namespace

Result<void> write(Connection& connection, const Transaction& transaction, const std::vector<std::string>& compressed) {
  FLEXI_TRY(trim(connection, transaction.trimmed));
  FLEXI_TRY(write_endpoints(connection, transaction));
  FLEXI_TRY(write_batches(connection, transaction, compressed));
  FLEXI_TRY(write_attempts(connection, transaction));
  return write_outcomes(connection, transaction);
}

}  // namespace flexi::stores::journal
