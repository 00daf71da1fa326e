// SPDX-License-Identifier: Apache-2.0
#include "stores/journal/sqlite_journal.hpp"

#include <mutex>

#include "stores/journal/key_index.hpp"

namespace flexi::stores::journal {

using core::Offset;
using core::Result;
using core::RowId;

namespace {

constexpr std::size_t kMaxHeldBytes = 8 << 20, kMaxPurgedKeys = 2048, kMaxIdleReaders = 4;

/// The queries. Subclasses supply the connections.
class SqliteJournal : public core::Journal {
 public:
  Result<Snapshot> load() override {
    FLEXI_TRY(const auto c, reader());
    return load_snapshot(*c);
  }

  Result<void> commit(const core::Transaction& transaction) override {
    const auto compressed = compress_batches(transaction, Prefer::speed);
    FLEXI_TRY(transact([&](Connection& c) { return write(c, transaction, compressed); }));
    if (key_index_.add(transaction.keys)) (void)store_recent_keys();  // after a failure they stay in memory
    return core::ok();
  }

  Result<std::optional<core::BatchRow>> read(RowId flow, Offset offset) override {
    FLEXI_TRY(const auto c, reader());
    auto row = query(*c, "SELECT * FROM journal_batches WHERE flow = ? AND end_offset > ? ORDER BY end_offset LIMIT 1",
                     flow, offset);
    FLEXI_TRY(const bool found, row.step());
    if (!found) return std::nullopt;
    FLEXI_TRY(auto batch_row, read_whole_batch(row));
    return std::optional(std::move(batch_row));
  }

  Result<void> scan(const Scan& range, const Visitor& visit) override {
    const auto sql =
        std::string("SELECT * FROM journal_batches WHERE flow = ?1 AND end_offset > ?2 AND first_offset < ?3 AND "
                    "appended_at >= ?4 AND appended_at < ?5 AND end_offset <= coalesce((SELECT min(end_offset) FROM "
                    "journal_batches WHERE flow = ?1 AND end_offset >= ?3), ?3) ORDER BY end_offset") +
        (range.newest_first ? " DESC" : "");
    FLEXI_TRY(const auto c, reader());
    auto row = query(*c, sql, range.flow, range.first, range.end, range.since, range.until);
    for (bool more = true; more;) {
      FLEXI_TRY(const bool found, row.step());
      if (!found) break;
      FLEXI_TRY(const auto batch_row, read_whole_batch(row));
      FLEXI_TRY(more, visit(batch_row));
    }
    return core::ok();
  }

  Result<std::vector<core::AttemptRow>> find_attempts(std::string_view id) override {
    FLEXI_TRY(const auto c, reader());
    return collect(query(*c, "SELECT * FROM journal_attempts WHERE id = ? ORDER BY at, rowid", id), read_attempt);
  }

  Result<std::vector<core::BatchRow>> list_batches(RowId flow, Offset offset, std::size_t limit) override {
    constexpr auto kSql =
        "SELECT flow, first_offset, end_offset, targets, appended_at, hops, bytes, "
        "CASE typeof(data) WHEN 'text' THEN data ELSE '' END FROM "
        "journal_batches WHERE flow = ? AND end_offset > ? ORDER BY end_offset LIMIT ?";
    FLEXI_TRY(const auto c, reader());
    return collect(query(*c, kSql, flow, offset, limit), [](const Statement& row) {
      auto batch = read_batch_row(row);
      batch.locator = row.text(7);
      return batch;
    });
  }

  Result<std::vector<core::SpanRow>> find_spans(std::uint64_t position) override {
    constexpr auto kSql =
        "WITH RECURSIVE widths(w) AS (VALUES(0) UNION ALL SELECT w + 1 FROM widths WHERE w < 62) "
        "SELECT flow, batch, low, high FROM widths CROSS JOIN journal_spans WHERE width = w AND low "
        "BETWEEN ?1 - (1 << w) AND ?1 AND high >= ?1";
    FLEXI_TRY(const auto c, reader());
    return collect(query(*c, kSql, position / 4), read_span);
  }

  Result<std::vector<core::KeyRow>> find_keys(RowId flow, std::span<const std::string_view> ids) override {
    FLEXI_TRY(const auto c, reader());
    return key_index_.find(*c, flow, ids);
  }

  Result<std::vector<core::HeldRow>> find_held(std::string_view id) override {
    FLEXI_TRY(const auto c, reader());
    return collect(query(*c, "SELECT * FROM journal_held WHERE id = ? ORDER BY serial", id), read_held);
  }

  Result<std::vector<core::HeldRow>> list_held(const HeldQuery& wanted) override {
    const auto sql = std::string("SELECT * FROM journal_held WHERE ") + (wanted.cursor ? "cursor = ?1 AND " : "") +
                     "state = ?2 AND (at, serial) < (?3, ?4) AND (at, serial) > (?5, ?6) ORDER BY " +
                     (wanted.newest_first ? "at DESC, serial DESC" : "at, serial");
    FLEXI_TRY(const auto c, reader());
    auto row = query(*c, sql, wanted.cursor, static_cast<int>(wanted.state), wanted.before.first, wanted.before.second,
                     wanted.after.first, wanted.after.second);
    std::vector<core::HeldRow> rows;
    const auto max_bytes = space().fit_bytes(kMaxHeldBytes);
    for (std::size_t bytes = 0; rows.size() < wanted.limit && bytes < max_bytes;) {
      FLEXI_TRY(const bool found, row.step());
      if (!found) break;
      bytes += rows.emplace_back(read_held(row)).entry.size();
    }
    return rows;
  }

  Result<std::optional<core::DeliveryRow>> find_delivery(RowId, RowId cursor, Offset offset) override {
    FLEXI_TRY(const auto c, reader());
    auto row =
        query(*c, "SELECT * FROM journal_deliveries WHERE cursor = ? AND end_offset > ? ORDER BY end_offset LIMIT 1",
              cursor, offset);
    FLEXI_TRY(const bool found, row.step());
    if (!found || offset_at(row, 2) > offset) return std::nullopt;
    return std::optional(read_delivery(row));
  }

  Result<std::vector<core::SeenRow>> load_seen(RowId source) override {
    FLEXI_TRY(const auto c, reader());
    return collect(query(*c, "SELECT * FROM journal_seen WHERE source = ? ORDER BY serial", source), read_seen);
  }

  Result<std::optional<FormerSource>> find_former_source(std::string_view action, std::string_view display) override {
    FLEXI_TRY(const auto c, reader());
    return read_former_source(*c, action, display);
  }

  Result<Offset> purge(const core::Transaction::Range& range, core::Timestamp before, Offset below) override {
    FLEXI_TRY(const auto end, purgeable_end(range, before, below));
    if (end == range.first) return end;
    constexpr auto kKeys =
        "DELETE FROM journal_keys WHERE flow = ?1 AND at_offset >= ?2 AND at_offset < ?3 "
        "AND NOT EXISTS(SELECT 1 FROM journal_held h WHERE h.id = journal_keys.id AND +h.flow = ?1) RETURNING *";
    constexpr auto kDeliveries =
        "DELETE FROM journal_deliveries AS d WHERE cursor IN (SELECT id FROM journal_cursors WHERE flow = ?1) AND "
        "end_offset > ?2 AND end_offset <= ?3 AND NOT EXISTS(SELECT 1 FROM journal_keys k WHERE k.flow = ?1 AND "
        "at_offset >= d.first_offset AND at_offset < d.end_offset) AND NOT EXISTS(SELECT 1 FROM journal_batches b "
        "WHERE b.flow = ?1 AND b.end_offset > d.first_offset AND b.end_offset <= d.end_offset)";
    FLEXI_TRY(transact([&](Connection& c) -> Result<void> {
      FLEXI_TRY(const auto keys, collect(query(c, kKeys, range.flow, range.first, end), read_key));
      for (const auto& key : keys) {
        FLEXI_TRY(remove_from_key_index(c, key));
      }
      return query(c, kDeliveries, range.flow, range.first, end).run();
    }));
    return end;
  }

 protected:
  using Lease = std::unique_ptr<Connection, std::function<void(Connection*)>>;
  using Job = std::function<Result<void>(Connection&)>;

 private:
  virtual Result<Lease> reader() = 0;
  virtual Result<void> transact(const Job& job) = 0;

  Result<void> store_recent_keys() {
    FLEXI_TRY(transact(extend_key_index));
    FLEXI_TRY(const auto c, reader());
    return key_index_.shrink(*c);
  }

  /// The offset of the first key that must stay, or that is too many for one commit.
  Result<Offset> purgeable_end(const core::Transaction::Range& range, core::Timestamp before, Offset below) {
    FLEXI_TRY(const auto c, reader());
    auto row =
        query(*c, "SELECT * FROM journal_keys WHERE flow = ? AND at_offset >= ? AND at_offset < ? ORDER BY at_offset",
              range.flow, range.first, range.end);
    for (std::size_t count = 0;; ++count) {
      FLEXI_TRY(const bool found, row.step());
      if (!found) return range.end;
      const auto key = read_key(row);
      if (count == kMaxPurgedKeys) return key.offset;
      if (key.offset < below) continue;
      if (key.at >= before) return key.offset;
      for (const auto cursor : key.targets) {
        FLEXI_TRY(const auto delivery, find_delivery(key.flow, cursor, key.offset));
        if (delivery && delivery->at >= before) return key.offset;
      }
    }
  }

  KeyIndex key_index_;
};

class DatabaseJournal final : public SqliteJournal {
 public:
  DatabaseJournal(drivers::sqlite::Database& database, std::string path)
      : database_(database), path_(std::move(path)) {}

 private:
  bool is_contended() const override { return database_.has_recent_requests(); }
  core::DiskSpace space() const override { return database_.space(); }
  Result<void> transact(const Job& job) override { return database_.write_blocking(job); }

  Result<Lease> reader() override {
    std::unique_ptr<Connection> connection;
    if (std::lock_guard lock(mutex_); !idle_.empty()) {
      connection = std::move(idle_.back());
      idle_.pop_back();
    }
    if (!connection) {
      FLEXI_TRY(connection, Connection::open(path_, Connection::Mode::read_only));
    }
    return Lease(connection.release(), [this](Connection* returned) {
      std::unique_ptr<Connection> owned(returned);
      std::lock_guard lock(mutex_);
      if (idle_.size() < kMaxIdleReaders) idle_.push_back(std::move(owned));
    });
  }

  drivers::sqlite::Database& database_;
  const std::string path_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<Connection>> idle_;
};

class ConnectionJournal final : public SqliteJournal {
 public:
  explicit ConnectionJournal(Connection& connection) : connection_(connection) {}

 private:
  Result<Lease> reader() override {
    return Lease(&connection_, [](Connection*) {});
  }

  Result<void> transact(const Job& job) override {
    FLEXI_TRY(connection_.use("SAVEPOINT journal").run());
    const auto done = job(connection_);
    if (!done) (void)connection_.use("ROLLBACK TO journal").run();
    const auto released = connection_.use("RELEASE journal").run();
    return done ? released : done;
  }

  Connection& connection_;
};

}  // namespace

Result<std::unique_ptr<core::Journal>> open(drivers::sqlite::Database& database, std::string path) {
  FLEXI_TRY(database.migrate("journal", migrations()));
  return std::unique_ptr<core::Journal>(std::make_unique<DatabaseJournal>(database, std::move(path)));
}

Result<std::unique_ptr<core::Journal>> open(Connection& connection) {
  FLEXI_TRY(const bool exists, has_table(connection, "journal_state"));
  for (const auto& step : migrations().first(exists ? 0 : migrations().size())) {
    FLEXI_TRY(connection.execute(step.sql));
  }
  return std::unique_ptr<core::Journal>(std::make_unique<ConnectionJournal>(connection));
}

Result<void> begin_new_epoch(drivers::sqlite::Database& database) {
  FLEXI_TRY(database.migrate("journal", migrations()));
  return database.write_now([](Connection& connection) { return connection.execute(kBeginNewEpoch); });
}

}  // namespace flexi::stores::journal
