// SPDX-License-Identifier: Apache-2.0
// Moves the embedded journal to PostgreSQL. It keeps its epoch, so destinations still recognise what they have stored.
//
// The table journal_moved marks the embedded journal. It is written before the commit in PostgreSQL, and its `done`
// after it, so that no crash leaves two journals usable.
#include "stores/journal/key_index.hpp"
#include "stores/journal/postgres_format.hpp"
#include "stores/journal/postgres_pool.hpp"
#include "stores/journal/postgres_state.hpp"
#include "stores/journal/sqlite_journal.hpp"

namespace flexi::stores::journal {

using core::Result;
using core::Transaction;
using Snapshot = core::Journal::Snapshot;

namespace {

enum class Mark { none, moving, moved };

Result<Mark> read_mark(Connection& c) {
  FLEXI_TRY(const bool marked, has_table(c, "journal_moved"));
  if (!marked) return Mark::none;
  FLEXI_TRY(const bool done, c.use("SELECT 1 FROM journal_moved WHERE done").step());
  return done ? Mark::moved : Mark::moving;
}

Result<void> write_mark(drivers::sqlite::Database& database, Mark mark) {
  return database.write_now([mark](Connection& c) -> Result<void> {
    FLEXI_TRY(c.execute("DROP TABLE IF EXISTS journal_moved"));
    if (mark == Mark::none) return core::ok();
    return c.execute(mark == Mark::moved ? "CREATE TABLE journal_moved AS SELECT 1 AS done"
                                         : "CREATE TABLE journal_moved AS SELECT 0 AS done");
  });
}

/// Copies all rows within the pool's open transaction.
class JournalCopy {
 public:
  JournalCopy(Connection& from, ConnectionPool& to, const Snapshot& state) : from_(from), to_(to), state_(state) {}

  Result<void> run() {
    Parameters p;
    FLEXI_TRY(to_.ask("UPDATE flexi_journal_state SET epoch = " + p.one(state_.epoch), p));
    next_ = {.flows = state_.flows, .sources = state_.sources, .cursors = state_.cursors, .pauses = state_.pauses};
    for (const auto& row : state_.cursors) next_.changes.push_back({row.id, row.counts, {}, row.end});
    FLEXI_TRY(flush());
    FLEXI_TRY(copy("journal_batches", [this](const Statement& row) -> Result<void> {
      FLEXI_TRY(auto batch, read_whole_batch(row));
      bytes_ += static_cast<std::size_t>(batch.bytes);
      next_.batches.push_back(std::move(batch));
      return core::ok();
    }));
    FLEXI_TRY(copy("journal_spans", &Transaction::spans, read_span));
    FLEXI_TRY(copy("journal_keys", &Transaction::keys, read_key));
    FLEXI_TRY(copy("journal_held", &Transaction::held, [this](const Statement& row) {
      bytes_ += row.text_view(8).size();
      return read_held(row);
    }));
    FLEXI_TRY(copy("journal_deliveries", &Transaction::deliveries, read_delivery));
    FLEXI_TRY(copy("journal_attempts", &Transaction::attempts, read_attempt));
    return copy("journal_seen", &Transaction::seen, [this](const Statement& row) {
      bytes_ += row.text_view(2).size();
      return read_seen(row);
    });
  }

 private:
  static constexpr std::size_t kStepRows = 4096, kStepBytes = 8 << 20;

  Result<void> copy(const std::string& table, const std::function<Result<void>(const Statement&)>& add) {
    auto row = from_.use("SELECT * FROM " + table);
    for (std::size_t count = 1;; ++count) {
      FLEXI_TRY(const bool found, row.step());
      if (!found) return flush();
      FLEXI_TRY(add(row));
      if (count % kStepRows == 0 || bytes_ >= kStepBytes) {
        FLEXI_TRY(flush());
      }
    }
  }
  Result<void> copy(const std::string& table, auto rows, auto read) {
    return copy(table, [&](const Statement& row) -> Result<void> {
      (next_.*rows).push_back(read(row));
      return core::ok();
    });
  }

  Result<void> flush() {
    Parameters p;
    const auto sql = commit_statement(std::exchange(next_, {}), state_.epoch, p);
    bytes_ = 0;
    FLEXI_TRY(const auto rows, to_.ask(sql + " ORDER BY 1 LIMIT 1", p));
    Fields answer(rows, 0);
    if (rows.size() == 0 || answer.number() != 0 || static_cast<Refusal>(answer.numbers().at(1)) != Refusal::none)
      return core::unavailable("the database has an incompletely restored journal: name an empty database");
    return core::ok();
  }

  Connection& from_;
  ConnectionPool& to_;
  const Snapshot& state_;
  Transaction next_;
  std::size_t bytes_ = 0;
};

Result<std::pair<Snapshot, Mark>> read_embedded(drivers::sqlite::Database& database) {
  std::pair<Snapshot, Mark> found;
  FLEXI_TRY(database.write_now([&found](Connection& c) -> Result<void> {
    FLEXI_TRY(found.first, load_snapshot(c));
    FLEXI_TRY(found.second, read_mark(c));
    return core::ok();
  }));
  return found;
}

}  // namespace

Result<void> check_embedded(drivers::sqlite::Database& database, const JournalOptions& options) {
  FLEXI_TRY(const auto found, read_embedded(database));
  const auto& [state, mark] = found;
  if (mark == Mark::moving)
    return core::conflict(
        "moving the journal of the data folder was interrupted: run `flexiconnect journal move` again");
  if (mark == Mark::moved && options.url.empty())
    return core::conflict("the journal of the data folder has been moved to PostgreSQL: set journal.url, or run "
                          "`flexiconnect journal clear` to start all flows afresh");
  const bool has_state =
      std::ranges::any_of(state.sources, [](auto& row) { return !row.retired && !row.checkpoint.empty(); }) ||
      std::ranges::any_of(state.cursors, [](auto& row) {
        return row.counts.pending + row.counts.delayed + row.counts.dead > 0;
      });
  if (mark == Mark::none && !options.url.empty() && has_state)
    return core::conflict(
        "journal.url is set, but the data folder's journal has positions or undelivered messages: run `flexiconnect "
        "journal move` to take them along, or `flexiconnect journal clear` to delete them");
  return core::ok();
}

Result<Snapshot> move_to_shared(drivers::sqlite::Database& database, const JournalOptions& options) {
  FLEXI_TRY(const auto found, read_embedded(database));
  const auto& state = found.first;
  FLEXI_TRY(auto info, pg::Conninfo::parse(options.url));
  const auto where = info.where();
  auto patient = options;
  patient.lease = std::max<std::chrono::milliseconds>(options.lease, std::chrono::seconds(20));
  ConnectionPool pool(std::move(info), patient);
  FLEXI_TRY(pool.begin({}));
  FLEXI_TRY(const auto target,
            pool.ask("SELECT (SELECT count(*) FROM flexi_journal_flows), " + kEpochColumn + " FROM flexi_journal_state",
                     {}));
  if (found.second == Mark::none || target.bytes(0, 1) != state.epoch) {
    if (found.second == Mark::moved)
      return core::conflict("this journal has already been moved to another database than " + where);
    if (target.integer(0, 0) > 0) {
      FLEXI_TRY(write_mark(database, Mark::none));
      return core::conflict("the journal in " + where +
                            " already has flows, and two journals cannot be merged: name an empty database, or let "
                            "this one drain and run `flexiconnect journal clear`");
    }
    FLEXI_TRY(database.write_now([&](Connection& c) { return JournalCopy(c, pool, state).run(); }));
    FLEXI_TRY(write_mark(database, Mark::moving));
    FLEXI_TRY(pool.commit());
  }
  FLEXI_TRY(write_mark(database, Mark::moved));
  return state;
}

Result<void> clear_embedded(drivers::sqlite::Database& database) {
  return database.write_now([](Connection& c) -> Result<void> {
    for (const std::string table : {"flows", "sources", "cursors", "batches", "spans", "keys", "key_index", "indexed",
                                    "held", "deliveries", "seen", "pauses", "attempts"}) {
      FLEXI_TRY(c.execute("DELETE FROM journal_" + table));
    }
    return c.execute("DROP TABLE IF EXISTS journal_moved; UPDATE journal_state SET epoch = lower(hex(randomblob(8)))");
  });
}

}  // namespace flexi::stores::journal
