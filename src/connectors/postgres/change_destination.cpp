// SPDX-License-Identifier: Apache-2.0
// Applies change events in order, many to a transaction. A refused change aborts its transaction and is found by halving the batch.
// Recovery: the cursor row is written in the same transaction. Without a journal, changes are applied again, which leads to the same rows.
#include "connectors/postgres/change_destination.hpp"

#include "connectors/postgres/change_applier.hpp"
#include "connectors/postgres/cursor_row.hpp"
#include "connectors/postgres/fence.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

class ChangeDestination final : public core::Destination {
 public:
  ChangeDestination(TableAddress address, std::string document_column) : address_(std::move(address)), document_column_(std::move(document_column)) {}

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
    applier_.emplace(address_, *home_.connection, document_column_);
    return core::ok();
  }

  Result<void> prepare(std::string_view writer) {
    FLEXI_TRY(home_.connection->set_statement_timeout(kTimeLimit - std::chrono::milliseconds(250)));
    FLEXI_TRY(fence_ ? fence_->claim(home_, false) : core::ok());
    if (writer.empty()) return core::ok();
    FLEXI_TRY(cursor_, CursorRow::load(home_, writer));
    return core::ok();
  }

  void close() {
    applier_.reset();
    cursor_.reset();
    home_ = {};
  }

  /// Ends after one transaction or one rejection, which must be committed before the cursor passes it.
  Result<void> store(std::span<core::Outgoing> records) {
    for (; cursor_ && !records.empty() && cursor_->covers(records.front()); records = records.subspan(1)) records.front().stored = true;
    while (!records.empty()) {
      const auto part = records.first(std::min(records.size(), transaction_records_));
      auto applied = apply_in_transaction(part);
      if (applied) {
        for (auto& outgoing : part.first(applied.value())) outgoing.stored = true;
        transaction_records_ = std::min(2 * transaction_records_, max_batch_records());
        break;
      }
      const bool is_refused = applied.error().kind == core::ErrorKind::invalid_argument;
      transaction_records_ = std::max<std::size_t>(part.size() / 2, 1);
      if (!is_refused) return about(address_, std::move(applied).error());
      if (part.size() > 1) continue;
      part.front().reject(std::move(applied).error());
      break;
    }
    return core::ok();
  }

  Result<std::size_t> apply_in_transaction(std::span<const core::Outgoing> records) {
    auto& connection = *home_.connection;
    // A deferred constraint would otherwise fail at the commit, and name no change. A row security policy would skip rows without an error.
    FLEXI_TRY(connection.run("BEGIN ISOLATION LEVEL READ COMMITTED; SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL TimeZone = 'UTC'; SET LOCAL row_security = off",
                             kTimeLimit));
    FLEXI_TRY(fence_ ? fence_->check(home_) : core::ok());
    auto applied = applier_->apply(records);
    if (applied && cursor_) {
      FLEXI_TRY(cursor_->advance(home_, records.first(applied.value())));
    }
    if (!connection.is_broken()) {
      FLEXI_TRY(connection.run(applied ? "COMMIT" : "ROLLBACK", kTimeLimit));
    }
    return applied;
  }

  const TableAddress address_;
  const std::string document_column_;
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
  return std::unique_ptr<core::Destination>(std::make_unique<ChangeDestination>(std::move(address), options.document));
}

}  // namespace flexi::connectors::postgres
