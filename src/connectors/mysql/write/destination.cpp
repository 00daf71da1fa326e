// SPDX-License-Identifier: Apache-2.0
// Invariant: the writer's cursor row is updated in the transaction of its records, and never passes a rejected record
// whose outcome is not committed.

#include <algorithm>
#include <atomic>
#include <utility>

#include "connectors/mysql/mysql.hpp"
#include "connectors/mysql/write/applier.hpp"
#include "connectors/mysql/write/cursor_table.hpp"
#include "core/diagnostics.hpp"
#include "drivers/endpoint/connection_pool.hpp"
#include "tables/mirror_checkpoint.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

std::string pool_key_of(const drivers::mysql::Login& login) {
  return quoted_names(std::vector{login.user, login.password, login.database, login.sslmode, login.sslrootcert,
                                  login.sslcert, login.sslkey});
}

class TableDestination final : public core::Destination {
 public:
  explicit TableDestination(WriteOptions options)
      : options_(std::move(options)),
        pool_(address().login.host + ":" + std::to_string(address().login.port), pool_key_of(address().login)) {}

  bool takes_control_events() const override { return options_.is_mirror() && options_.create; }
  std::size_t max_batch_records() const override { return 65'536; }  // each delivery begins with about ten queries
  std::uint64_t skipped_records() const override { return skipped_records_; }
  void set_fence(std::string_view, std::uint64_t token) override { fence_ = static_cast<std::int64_t>(token); }
  std::string checkpoint() const override { return applied_.str(divergence_.samples().str()); }

  Result<void> resume(std::string_view checkpoint) override {
    applied_ = tables::MirrorCheckpoint::parse(checkpoint);
    divergence_.samples().resume(tables::MirrorCheckpoint::samples_of(checkpoint));
    return core::ok();
  }

  Result<void> deliver(const core::Delivery& delivery) override {
    auto result = address().named(borrow_and_store(delivery));
    if (result) return result;
    pool_.discard();
    result.error().kind = core::ErrorKind::unavailable;
    return result;
  }

  Result<std::string> probe() override {
    FLEXI_TRY(const auto connection, address().named(address().connect()));
    WriteSession session(*connection);
    FLEXI_TRY(address().named(make_applier(session, {})->open()));
    return std::string();
  }

 private:
  using Clock = std::chrono::steady_clock;
  using Records = std::span<core::Outgoing>;
  static constexpr std::chrono::seconds kTimeSlice{1};

  const Address& address() const { return options_.address; }
  bool overwrites_by_key() const override { return options_.is_mirror() || !options_.upsert.empty(); }

  std::unique_ptr<Applier> make_applier(WriteSession& session, const core::Delivery& delivery) {
    return options_.is_mirror() ? make_change_applier(session, options_, delivery, divergence_)
                                : make_row_applier(session, options_, delivery);
  }

  Result<void> check_durability(WriteSession& session) {
    FLEXI_TRY(const auto setting, session.query("SELECT @@innodb_flush_log_at_trx_commit IN (0, 2)"));
    if (setting.at(0)[0] == "1")
      diagnostics().report("server-not-durable"_code, "a crash of this MySQL server can lose delivered rows",
                           "To prevent that: SET GLOBAL innodb_flush_log_at_trx_commit = 1");
    return core::ok();
  }

  /// Unlike MariaDB, MySQL lists a table's triggers only to a user with the privilege TRIGGER.
  Result<void> check_trigger_privilege(WriteSession& session) {
    if (!options_.is_mirror() || options_.triggers == "all" || session.connection().is_mariadb()) return core::ok();
    FLEXI_TRY(const auto grants, session.query("SHOW GRANTS"));
    const auto shows_triggers = [](auto& row) {
      return row[0].starts_with("GRANT ALL ") || row[0].find(" TRIGGER") < row[0].find(" ON ");
    };
    if (std::ranges::none_of(grants, shows_triggers))
      diagnostics().report("triggers-hidden"_code,
                           "the user cannot see triggers, which could repeat effects that arrive as changes",
                           "Grant it TRIGGER, or add ?triggers=all");
    return core::ok();
  }

  Result<void> borrow_and_store(const core::Delivery& delivery) {
    auto connection = pool_.borrow().connection;
    if (!connection) {
      FLEXI_TRY(connection, address().connect());
    }
    WriteSession session(*connection);
    FLEXI_TRY(session.configure(!options_.is_mirror()));
    if (!is_server_checked_) {
      FLEXI_TRY(check_durability(session));
      FLEXI_TRY(check_trigger_privilege(session));
      is_server_checked_ = true;
    }
    writer_ = delivery.writer;
    FLEXI_TRY(writer_.empty() ? core::ok() : lock_writer(session, writer_, fence_));
    const auto applier = make_applier(session, delivery);
    FLEXI_TRY(applier->open());
    FLEXI_TRY(cursor_, writer_.empty() ? tables::WriterCursor() : load_cursor(session, writer_));
    if (!writer_.empty() && applied_.writer == writer_ && cursor_.last_offset < applied_.offset)
      return core::unavailable(tables::MirrorCheckpoint::lost_changes_message("its database was restored or replaced",
                                                                              applied_.replace_statement()));
    auto records = delivery.records;
    if (!records.empty() && cursor_.covers(records.front())) divergence_.samples().clear();
    for (; !records.empty() && cursor_.covers(records.front()); records = records.subspan(1))
      records.front().stored = true;
    FLEXI_TRY(store(session, *applier, records));
    FLEXI_TRY(session.execute("DO release_all_locks()"));
    pool_.give_back(std::move(connection));
    return core::ok();
  }

  /// The server does not say which row of a statement it refuses, so the transaction is halved until that record is its
  /// first.
  Result<void> store(WriteSession& session, Applier& applier, Records records) {
    deadline_ = Clock::now() + kTimeSlice;
    for (bool has_failed = false; !records.empty();) {
      std::size_t count = 0;
      auto written = write(session, applier, records.first(std::min(records.size(), transaction_records_)), count);
      if (written) {
        FLEXI_TRY(commit(session, records.first(count)));
        records = records.subspan(count);
        if (!has_failed) transaction_records_ = std::min(2 * transaction_records_, max_batch_records());
        if (Clock::now() > deadline_) break;
        continue;
      }
      if (session.connection().is_broken()) return written;
      has_failed = true;
      const bool is_refused = session.has_refused_row();
      FLEXI_TRY(session.roll_back());
      // Deadlocks and lock time-outs are `unavailable`, and concern no particular record.
      const bool is_transient = written.error().kind == core::ErrorKind::unavailable;
      if (count > 1) transaction_records_ = is_refused || is_transient ? count / 2 : count - 1;
      if (count > 1 && !is_transient) continue;
      if (!applier.rejects(written.error())) return written;
      records.front().reject(core::invalid_argument(written.error().message));
      transaction_records_ = std::max<std::size_t>(transaction_records_, 64);
      return options_.is_mirror() ? core::ok() : reject_following(session, applier, records.subspan(1));
    }
    return core::ok();
  }

  /// Saves a delivery for each of a run of bad records.
  Result<void> reject_following(WriteSession& session, Applier& applier, Records records) {
    for (auto& outgoing : records) {
      std::size_t count = 0;
      const auto written = write(session, applier, {&outgoing, 1}, count);
      FLEXI_TRY(session.roll_back());
      if (written || !applier.rejects(written.error()) || Clock::now() > deadline_) break;
      outgoing.reject(core::invalid_argument(written.error().message));
    }
    return core::ok();
  }

  /// Leaves the transaction open. @param count the records that it has begun to write
  static Result<void> write(WriteSession& session, Applier& applier, Records records, std::size_t& count) {
    FLEXI_TRY(const auto limit, applier.prepare(records));
    FLEXI_TRY(session.execute("BEGIN"));
    for (const auto end = Clock::now() + kTimeSlice; count < limit && (count == 0 || Clock::now() < end);) {
      ++count;
      FLEXI_TRY(const auto outcome, applier.apply(records[count - 1], count == 1));
      if (outcome == Applier::Outcome::postponed) --count;
      if (outcome != Applier::Outcome::queued) break;
    }
    FLEXI_TRY(applier.flush());
    return session.finish_write();
  }

  Result<void> commit(WriteSession& session, Records records) {
    for (const auto& outgoing : records) cursor_.pass(outgoing);
    FLEXI_TRY(writer_.empty() ? core::ok() : save_cursor(session, writer_, cursor_));
    FLEXI_TRY(session.execute("COMMIT"));
    divergence_.samples().commit();
    for (auto& outgoing : records) outgoing.stored = true;
    skipped_records_ += session.take_skipped_rows();
    applied_.offset = cursor_.last_offset;
    applied_.writer = options_.is_mirror() ? writer_ : "";
    return core::ok();
  }

  const WriteOptions options_;
  drivers::ConnectionPool<Connection> pool_;
  drivers::changes::DivergenceDetector divergence_{diagnostics()};
  bool is_server_checked_ = false;
  std::optional<std::int64_t> fence_;
  std::string writer_;
  tables::MirrorCheckpoint applied_;
  tables::WriterCursor cursor_;
  Clock::time_point deadline_;
  std::size_t transaction_records_ = 16'384;
  std::atomic<std::uint64_t> skipped_records_ = 0;
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  FLEXI_TRY(auto options, WriteOptions::of(to));
  return std::unique_ptr<core::Destination>(std::make_unique<TableDestination>(std::move(options)));
}

}  // namespace flexi::connectors::mysql
