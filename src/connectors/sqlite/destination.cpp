// SPDX-License-Identifier: Apache-2.0
// Invariant: the writer's row of `flexiconnect_cursors` is read and updated in the transaction of its records, and
// never passes a rejected record
//   whose outcome is not committed.
// Format: writer (Delivery::writer), last_offset, and accepted_until in Unix microseconds. The row "WRITER/fence" has a
// cluster's token.
#include "connectors/sqlite/destination.hpp"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <optional>

#include "core/diagnostics.hpp"
#include "tables/mirror_checkpoint.hpp"
#include "tables/writer_cursor.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

class DatabaseDestination final : public core::Destination {
 public:
  DatabaseDestination(Address address, WriteOptions options)
      : address_(std::move(address)), options_(std::move(options)) {}

  bool takes_control_events() const override { return options_.is_mirror() && options_.create; }
  std::uint64_t skipped_records() const override { return skipped_records_; }
  void set_fence(std::string_view, std::uint64_t token) override { fence_ = static_cast<std::int64_t>(token); }
  std::string checkpoint() const override { return applied_.str(divergence_.samples().str()); }

  Result<void> resume(std::string_view checkpoint) override {
    applied_ = tables::MirrorCheckpoint::parse(checkpoint);
    divergence_.samples().resume(tables::MirrorCheckpoint::samples_of(checkpoint));
    return core::ok();
  }

  Result<void> deliver(const core::Delivery& delivery) override {
    auto result = address_.about(store(delivery));
    if (result) return result;
    close();
    result.error().kind = core::ErrorKind::unavailable;
    return result;
  }

  Result<std::string> probe() override { return address_.about(inspect()); }

 private:
  static constexpr std::chrono::seconds kTimeSlice{1};

  using Cursor = tables::WriterCursor;
  struct Failure {
    std::size_t index = 0;
    core::Error error;
  };

  bool overwrites_by_key() const override { return options_.is_mirror() || !options_.upsert.empty(); }
  bool file_exists() const { return ::access(address_.path.c_str(), F_OK) == 0; }

  Result<std::unique_ptr<Session>> connect() const {
    if (!options_.create && !file_exists())
      return core::not_found("there is no such file: to create it, add ?create=yes");
    FLEXI_TRY(auto session, Session::open(address_.path, options_.create ? Session::Mode::read_write_create
                                                                         : Session::Mode::read_write));
    if (session->is_read_only()) return core::not_found("the file is read-only");
    // EXTRA is FULL, and also syncs the folder after a rollback journal is deleted.
    FLEXI_TRY(session->execute("PRAGMA synchronous = EXTRA; PRAGMA foreign_keys = OFF; PRAGMA cache_size = -16384"));
    return session;
  }

  Result<std::string> inspect() const {
    if (::access(std::filesystem::path(address_.path).parent_path().c_str(), W_OK) != 0)
      return core::not_found("its folder is missing or read-only");
    if (options_.create && !file_exists()) return std::string("as a new file");
    FLEXI_TRY(const auto session, connect());
    FLEXI_TRY(options_.is_mirror() ? core::ok() : make_row_applier(*session, options_)->begin({}));
    return std::string();
  }

  Result<void> open() {
    if (session_ && !session_->has_moved()) return core::ok();
    close();
    FLEXI_TRY(session_, connect());
    if (options_.is_mirror()) session_->disable_triggers();
    FLEXI_TRY(const auto pages, session_->run("PRAGMA page_count"));
    return pages == 0 ? session_->execute("PRAGMA journal_mode = WAL") : core::ok();
  }

  void close() {
    applier_.reset();
    session_.reset();
  }

  /// A failed statement may have had effects, so the records before it are written again in a new transaction.
  Result<void> store(core::Delivery delivery) {
    FLEXI_TRY(open());
    const auto records = delivery.records;
    std::optional<Failure> failure;
    for (auto count = std::min(records.size(), transaction_records_); count > 0; count = failure->index) {
      delivery.records = records.first(count);
      FLEXI_TRY(auto failed, write_transaction(delivery));
      if (!failed) break;
      failure = std::move(failed);
      applier_.reset();
      FLEXI_TRY(session_->roll_back());
    }
    transaction_records_ = std::min(2 * (failure ? failure->index + 1 : transaction_records_), max_batch_records());
    if (!failure || (failure->index > 0 && !records[failure->index - 1].stored)) return core::ok();
    if (failure->error.kind != core::ErrorKind::invalid_argument) return failure->error;
    records[failure->index].reject(std::move(failure->error));
    return core::ok();
  }

  Result<std::optional<Failure>> write_transaction(const core::Delivery& delivery) {
    FLEXI_TRY(auto cursor, begin(delivery));
    const auto records = delivery.records;
    const auto deadline = std::chrono::steady_clock::now() + kTimeSlice;
    std::size_t count = 0, duplicates = 0;
    while (count < records.size() && cursor.covers(records[count])) ++count;
    if (count > 0) divergence_.samples().clear();
    for (; count < records.size() && (count == 0 || std::chrono::steady_clock::now() < deadline); ++count) {
      auto outcome = applier_->apply(records[count]);
      if (!outcome) return std::optional(Failure{.index = count, .error = std::move(outcome).error()});
      duplicates += outcome.value() == Applier::Outcome::duplicate;
      if (outcome.value() == Applier::Outcome::dropped)
        diagnostics().report("row-dropped"_code, "a trigger or constraint has dropped a row, which counts as delivered",
                             "to get a dead letter, replace IGNORE with ABORT");
      cursor.pass(records[count]);
    }
    FLEXI_TRY(applier_->finish());
    FLEXI_TRY(delivery.writer.empty() ? core::ok() : save_cursor(delivery.writer, cursor));
    if (auto committed = session_->execute("COMMIT"); !committed) {
      committed.error().sent = core::Sent::maybe;
      return committed.error();
    }
    divergence_.samples().commit();
    for (auto& outgoing : records.first(count)) outgoing.stored = true;
    skipped_records_ += duplicates;
    applied_.offset = cursor.last_offset;
    applied_.writer = options_.is_mirror() ? delivery.writer : "";
    return std::optional<Failure>();
  }

  Result<Cursor> begin(const core::Delivery& delivery) {
    FLEXI_TRY(session_->execute("BEGIN IMMEDIATE"));
    FLEXI_TRY(const auto version, session_->run("PRAGMA data_version"));
    if (std::exchange(data_version_, version) != version || !applier_)
      applier_ = options_.is_mirror() ? make_change_applier(*session_, options_, divergence_)
                                      : make_row_applier(*session_, options_);
    FLEXI_TRY(applier_->begin(delivery));
    if (delivery.writer.empty()) return Cursor();
    const std::string create_table =
        "CREATE TABLE IF NOT EXISTS flexiconnect_cursors (writer TEXT PRIMARY KEY, "
        "last_offset INTEGER, accepted_until INTEGER)";
    FLEXI_TRY(session_->execute(create_table));
    FLEXI_TRY(fence_ ? check_fence(std::string(delivery.writer) + "/fence") : core::ok());
    FLEXI_TRY(const auto cursor, load_cursor(delivery.writer));
    if (applied_.writer != delivery.writer || cursor.last_offset >= applied_.offset) return cursor;
    return core::unavailable(tables::MirrorCheckpoint::lost_changes_message(
        "its file was restored, replaced or deleted", create_table + "; " + applied_.replace_statement()));
  }

  Result<void> check_fence(const std::string& row) {
    FLEXI_TRY(const auto highest, load_cursor(row));
    if (highest.last_offset > *fence_) return core::unavailable("another process has taken over this destination");
    return save_cursor(row, {.last_offset = *fence_});
  }

  Result<Cursor> load_cursor(std::string_view writer) {
    FLEXI_TRY(auto query,
              session_->prepare("SELECT last_offset, accepted_until FROM flexiconnect_cursors WHERE writer = ?",
                                {text_value(writer)}));
    FLEXI_TRY(const bool found, query.step());
    return found ? Cursor{.last_offset = query.row()[0].integer, .accepted_until = query.row()[1].integer} : Cursor();
  }

  Result<void> save_cursor(std::string_view writer, const Cursor& cursor) {
    FLEXI_TRY(session_->run("REPLACE INTO flexiconnect_cursors VALUES (?, ?, ?)",
                            {text_value(writer), integer_value(cursor.last_offset),
                             integer_value(cursor.accepted_until)}));
    return core::ok();
  }

  const Address address_;
  const WriteOptions options_;
  drivers::changes::DivergenceDetector divergence_{diagnostics()};
  std::unique_ptr<Session> session_;
  std::unique_ptr<Applier> applier_;
  std::optional<std::int64_t> fence_;
  tables::MirrorCheckpoint applied_;
  std::int64_t data_version_ = 0;
  std::size_t transaction_records_ = 16'384;
  std::atomic<std::uint64_t> skipped_records_ = 0;
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  FLEXI_TRY(auto options, WriteOptions::of(to));
  FLEXI_TRY(auto address, Address::of(to));
  return std::unique_ptr<core::Destination>(std::make_unique<DatabaseDestination>(std::move(address),
                                                                                  std::move(options)));
}

}  // namespace flexi::connectors::sqlite
