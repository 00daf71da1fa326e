// SPDX-License-Identifier: Apache-2.0
// Applies change events in order, many to a transaction. A refused change aborts its transaction and is found by halving the batch.
// Recovery: the cursor row is written in the same transaction. Without a journal, changes are applied again, which leads to the same rows.
// Checkpoint: "OFFSET WRITER" of the last change applied. A cursor row that is behind it shows that the database has lost commits.
#include "connectors/postgres/change_destination.hpp"

#include <charconv>

#include "connectors/postgres/change_applier.hpp"
#include "connectors/postgres/cursor_row.hpp"
#include "connectors/postgres/fence.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

class ChangeDestination final : public core::Destination, public drivers::WarningReporter {
 public:
  ChangeDestination(TableAddress address, WriteOptions options) : address_(std::move(address)), options_(std::move(options)), triggers_(options_.triggers) {}

  void report_warnings_to(Warn warn) override { triggers_.report_warnings_to(std::move(warn)); }

  Result<void> resume(std::string_view checkpoint) override {
    std::from_chars(checkpoint.data(), checkpoint.data() + checkpoint.size(), applied_offset_);
    applied_writer_ = checkpoint.substr(checkpoint.find(' ') + 1);
    return core::ok();
  }

  std::string checkpoint() const override { return applied_writer_.empty() ? "" : std::to_string(applied_offset_) + " " + applied_writer_; }

  Result<void> deliver(const core::Delivery& delivery) override {
    auto result = open(delivery.writer);
    if (result) result = store(delivery.records);
    else result.error().sent = core::Sent::no;
    if (result) return result;
    close();
    result.error().kind = core::ErrorKind::unavailable;
    return result;
  }

  void set_fence(std::string_view writer, std::uint64_t token) override { fence_.emplace(writer, token); }

  Result<std::string> probe() override {
    const auto opened = connect_home();
    close();
    if (!opened) return opened.error();
    return std::string();
  }

 private:
  static constexpr auto kTimeLimit = ChangeApplier::kStatementTimeout;

  Result<void> connect_home() {
    FLEXI_TRY(home_.connection, connect(address_));
    if (!address_.table.empty()) {
      auto described = home_.describe(address_);
      if (!described && described.error().kind == core::ErrorKind::not_found)
        described.error().message = address_.name + ": there is no such table. Create it with the columns and the key of the changes' source";
      return described;
    }
    auto schema = home_.connection->ask("SELECT coalesce(current_schema()::text, 'public')", {}, kTimeLimit);
    if (!schema) return about(address_, std::move(schema).error());
    home_.schema = schema.value().text(0, 0);
    return core::ok();
  }

  Result<void> open(std::string_view writer) {
    if (applier_ && home_.connection->is_alive() && (cursor_ ? cursor_->writer() : "") == writer) return core::ok();
    close();
    FLEXI_TRY(connect_home());
    if (auto prepared = prepare(writer); !prepared) return about(address_, std::move(prepared).error());
    applier_.emplace(address_, *home_.connection, options_, triggers_, cursor_ ? &*cursor_ : nullptr);
    return core::ok();
  }

  Result<void> prepare(std::string_view writer) {
    FLEXI_TRY(home_.connection->set_statement_timeout(kTimeLimit - std::chrono::milliseconds(250)));
    FLEXI_TRY(fence_ ? fence_->claim(home_, false) : core::ok());
    if (!writer.empty()) {
      FLEXI_TRY(cursor_, CursorRow::load(home_, writer));
    }
    return triggers_.prepare(home_, cursor_ ? &*cursor_ : nullptr, applied_writer_);
  }

  void close() {
    applier_.reset();
    cursor_.reset();
    home_ = {};
  }

  void mark_stored(core::Outgoing& outgoing) {
    outgoing.stored = true;
    applied_offset_ = outgoing.offset;
    if (cursor_) applied_writer_ = cursor_->writer();
  }

  /// Ends after one transaction or one rejection, which must be committed before the cursor passes it.
  Result<void> store(std::span<core::Outgoing> records) {
    for (; cursor_ && !records.empty() && cursor_->covers(records.front()); records = records.subspan(1)) mark_stored(records.front());
    while (!records.empty()) {
      const auto part = records.first(std::min(records.size(), transaction_records_));
      auto applied = apply_in_transaction(part);
      if (applied && applied.value() == 0)
        return about(address_, core::unavailable("a large table that foreign keys refer to is being emptied in several steps"));
      if (applied) {
        for (auto& outgoing : part.first(applied.value())) mark_stored(outgoing);
        transaction_records_ = std::min(2 * transaction_records_, max_batch_records());
        break;
      }
      const bool is_refused = applied.error().kind == core::ErrorKind::invalid_argument;
      transaction_records_ = std::max<std::size_t>(part.size() / 2, 1);
      // A conflict asks for another key, so the changes that need the present one are applied first.
      if (applied.error().kind == core::ErrorKind::conflict && part.size() > 1) continue;
      if (!is_refused) return about(address_, std::move(applied).error());
      if (part.size() > 1) continue;
      part.front().reject(std::move(applied).error());
      break;
    }
    return core::ok();
  }

  /// Checks the cursor row every time, because a dump can be restored while the connection stays open.
  Result<void> begin() {
    // A deferred constraint would otherwise fail at the commit, and name no change. A row security policy would skip rows without an error.
    std::string sql = "BEGIN ISOLATION LEVEL READ COMMITTED; SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL TimeZone = 'UTC'; SET LOCAL row_security = off;"
                      "SET LOCAL extra_float_digits = 3; SET LOCAL jit = off;";
    sql.append(triggers_.statement()).append("SELECT ").append(kDurableCommit);
    const auto cursors = cursor_ ? cursor_->table() : "", writer = quoted_literal(applied_writer_), offset = std::to_string(applied_offset_);
    if (cursor_ && !applied_writer_.empty()) sql += " FROM " + cursors + " WHERE writer = " + writer + " AND last_offset >= " + offset;
    FLEXI_TRY(const auto rows, home_.connection->run(sql, kTimeLimit));
    if (rows.size() > 0) return core::ok();
    const auto accept = "INSERT INTO " + cursors + " VALUES (" + writer + ", " + offset + ", 0) ON CONFLICT (writer) DO UPDATE SET last_offset = " + offset;
    return core::unavailable(
        "the mirror has lost changes that were applied: it was restored, or failed over to a standby that was behind. Empty its tables and use "
        "`copy --restart`. In a server, first let the backlog drain, then empty them and use `flexiconnect sources reset`. To let it drain, run: " +
        accept);
  }

  Result<std::size_t> apply_in_transaction(std::span<const core::Outgoing> records) {
    auto& connection = *home_.connection;
    FLEXI_TRY(begin());
    FLEXI_TRY(fence_ ? fence_->check(home_) : core::ok());
    auto applied = applier_->apply(records);
    if (applied && applied.value() > 0 && cursor_) {
      FLEXI_TRY(cursor_->advance(home_, records.first(applied.value())));
    }
    if (!connection.is_broken()) {
      FLEXI_TRY(connection.run(applied ? "COMMIT" : "ROLLBACK", kTimeLimit));
    }
    return applied;
  }

  const TableAddress address_;
  const WriteOptions options_;
  TriggerPolicy triggers_;
  std::string applied_writer_;
  std::uint64_t applied_offset_ = 0;
  Table home_;  ///< the connection, and the schema of the cursor row
  std::optional<Fence> fence_;
  std::optional<CursorRow> cursor_;
  std::optional<ChangeApplier> applier_;
  std::size_t transaction_records_ = 1024;
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_change_destination(const drivers::Endpoint& to, const WriteOptions& options) {
  for (const auto& [name, value] : to.options)
    if (name == "id" || name == "payload" || name == "upsert" || name == "envelope" || name == "dates" || name == "decimal" || name == "null")
      return to.wrong("option " + name + " has no effect with apply=changes, where each event has its key and columns");
  const auto slash = to.path.find('/');
  const bool names_table = slash != to.path.npos && slash + 1 < to.path.size();
  FLEXI_TRY(auto address, names_table ? TableAddress::of(to, options.tls) : TableAddress::of_database(to, options.tls));
  return std::unique_ptr<core::Destination>(std::make_unique<ChangeDestination>(std::move(address), options));
}

}  // namespace flexi::connectors::postgres
