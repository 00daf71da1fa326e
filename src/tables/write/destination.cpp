// SPDX-License-Identifier: Apache-2.0
#include "tables/write/destination.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <optional>
#include <utility>

#include "tables/mirror_checkpoint.hpp"
#include "tables/write/applier.hpp"
#include "tables/write/restore_guard.hpp"

namespace flexi::tables {

using core::Result;

namespace {

class TableDestination final : public core::Destination {
 public:
  TableDestination(std::string name, WriteOptions options, std::unique_ptr<TableStore> store)
      : name_(std::move(name)), options_(std::move(options)), store_(std::move(store)), traits_(store_->traits()) {}

  bool takes_control_events() const override { return options_.is_mirror() && options_.create; }
  bool overwrites_by_key() const override { return options_.is_mirror() || !options_.upsert.empty(); }
  std::size_t max_batch_records() const override { return traits_.max_batch_records; }
  std::uint64_t skipped_records() const override { return skipped_records_; }
  void set_fence(std::string_view, std::uint64_t token) override { fence_ = static_cast<std::int64_t>(token); }
  std::string checkpoint() const override { return applied_.str(divergence_.samples().str()); }

  Result<void> resume(std::string_view checkpoint) override {
    applied_ = MirrorCheckpoint::parse(checkpoint);
    divergence_.samples().resume(MirrorCheckpoint::samples_of(checkpoint));
    return core::ok();
  }

  Result<void> deliver(const core::Delivery& delivery) override {
    auto result = connect_and_store(delivery);
    if (result) return result;
    store_->disconnect();
    result.error().message.insert(0, name_ + ": ");
    result.error().kind = core::ErrorKind::unavailable;
    return result;
  }

  Result<std::string> probe() override {
    auto result = inspect();
    store_->disconnect();
    if (!result) result.error().message.insert(0, name_ + ": ");
    return result;
  }

 private:
  using Clock = std::chrono::steady_clock;
  using Records = std::span<core::Outgoing>;
  static constexpr std::chrono::seconds kTimeSlice{1};
  static constexpr std::size_t kRecordsAfterRejection = 64;

  /// A transaction that is not committed yet.
  struct Attempt {
    std::size_t count = 0;  ///< the records that it has begun to write
    bool is_flushing = false;
    TableStore::Counts rows{};
  };

  std::unique_ptr<Applier> make_applier(const core::Delivery& delivery) {
    if (options_.is_mirror()) return make_change_applier(*store_, options_, delivery, divergence_);
    return make_row_applier(*store_, options_, delivery, diagnostics());
  }

  Result<std::string> inspect() {
    FLEXI_TRY(const bool exists, store_->connect_to_probe());
    if (!exists) return std::string("as a new file");
    FLEXI_TRY(make_applier({})->probe());
    return std::string();
  }

  Result<void> connect_and_store(const core::Delivery& delivery) {
    writer_ = delivery.writer;
    FLEXI_TRY(store_->connect(diagnostics()));
    FLEXI_TRY(lock_writer());
    FLEXI_TRY(store(*make_applier(delivery), delivery.records));
    return store_->release();
  }

  Result<void> lock_writer() {
    if (writer_.empty()) return core::ok();
    FLEXI_TRY(const bool is_locked, store_->try_lock_writer(writer_));
    if (is_locked) return core::ok();
    FLEXI_TRY(load_cursors());  // a former owner must not end its successor's connection
    return store_->seize_writer(writer_);
  }

  /// Fails if another process has taken over.
  Result<WriterCursors> load_cursors() {
    FLEXI_TRY(auto cursors, store_->load_cursors(writer_));
    if (fence_ && cursors[fence_name()].last_offset > *fence_)
      return core::unavailable("another process now owns this destination");
    return cursors;
  }

  std::string fence_name() const { return writer_ + "/fence"; }

  /// Reads the cursor, and marks the records that are stored already. @return those that may be written next
  Result<Records> begin(Records records) {
    if (!traits_.ddl_commits) {
      FLEXI_TRY(store_->begin());
    }
    if (writer_.empty()) return records;
    FLEXI_TRY(auto cursors, load_cursors());
    if (fence_ && cursors[fence_name()].last_offset != *fence_) {
      FLEXI_TRY(store_->save_cursor(fence_name(), {.last_offset = *fence_}));
    }
    cursor_ = cursors[writer_];
    if (applied_.writer == writer_ && cursor_.last_offset < applied_.offset)
      return core::unavailable(MirrorCheckpoint::lost_changes_message("its database was restored, replaced or deleted",
                                                                      store_->cursor_statement(writer_,
                                                                                               applied_.offset)));

    const auto& first = records.front();
    for (; !records.empty() && cursor_.covers(records.front()); records = records.subspan(1))
      records.front().stored = true;
    if (!options_.is_mirror()) return records;
    auto admitted =
        restore_guard_.admit(writer_, records, [this](auto& prefix) { return store_->load_cursors(prefix); });
    if (first.stored) divergence_.samples().clear();
    return admitted;
  }

  /// A failed statement may have had effects, so its transaction is rolled back, and shortened until the record at
  /// fault is its first.
  Result<void> store(Applier& applier, Records records) {
    deadline_ = Clock::now() + kTimeSlice;
    for (bool has_failed = false; !records.empty();) {
      FLEXI_TRY(records, begin(records));
      if (records.empty()) return commit({}, {});
      Attempt attempt;
      auto written = write(applier, records.first(std::min(records.size(), transaction_records_)), attempt);
      if (written) {
        FLEXI_TRY(commit(records.first(attempt.count), attempt.rows));
        records = records.subspan(attempt.count);
        if (!has_failed) transaction_records_ = std::min(2 * transaction_records_, max_batch_records());
        if (Clock::now() > deadline_) break;
        continue;
      }
      has_failed = true;
      if (const auto undone = store_->roll_back(); !undone) return written;
      const auto& error = written.error();
      if (attempt.count <= 1) return reject_first(applier, records, error);
      const bool is_last_at_fault = !attempt.is_flushing && error.code != kUnknownRow;
      transaction_records_ = is_last_at_fault ? attempt.count - 1 : attempt.count / 2;
      // Deadlocks and lock time-outs concern no particular record.
      if (error.kind == core::ErrorKind::unavailable && (!is_last_at_fault || Clock::now() > deadline_)) return written;
    }
    return core::ok();
  }

  /// Ends the delivery, because a rejection must be committed before the cursor passes it.
  Result<void> reject_first(Applier& applier, Records records, const core::Error& error) {
    if (!applier.rejects(error)) return error;
    records.front().reject(core::invalid_argument(error.message));
    transaction_records_ = std::max(transaction_records_, kRecordsAfterRejection);
    if (options_.is_mirror()) return core::ok();
    // Saves a delivery for each of a run of bad rows.
    for (auto& outgoing : records.subspan(1)) {
      FLEXI_TRY(const auto alone, begin({&outgoing, 1}));
      if (alone.empty()) return store_->roll_back();
      Attempt attempt;
      const auto written = write(applier, alone, attempt);
      FLEXI_TRY(store_->roll_back());
      if (written || !applier.rejects(written.error()) || Clock::now() > deadline_) break;
      outgoing.reject(core::invalid_argument(written.error().message));
    }
    return core::ok();
  }

  /// Leaves the transaction open.
  Result<void> write(Applier& applier, Records records, Attempt& attempt) {
    FLEXI_TRY(const auto limit, applier.prepare(records));
    if (traits_.ddl_commits) {
      FLEXI_TRY(store_->begin());
    }
    const auto end = Clock::now() + kTimeSlice;
    for (const auto& outgoing : records.first(limit)) {
      ++attempt.count;
      FLEXI_TRY(const auto outcome, applier.apply(outgoing, attempt.count == 1));
      if (outcome == Applier::Outcome::postponed) --attempt.count;
      if (outcome != Applier::Outcome::written || Clock::now() > end) break;
    }
    attempt.is_flushing = true;
    FLEXI_TRY(applier.flush());
    FLEXI_TRY(attempt.rows, store_->finish_writes());
    return core::ok();
  }

  Result<void> commit(Records records, TableStore::Counts rows) {
    for (const auto& outgoing : records) cursor_.pass(outgoing);
    if (!writer_.empty()) {
      FLEXI_TRY(store_->save_cursor(writer_, cursor_));
    }
    if (auto committed = store_->commit(); !committed) {
      committed.error().sent = core::Sent::maybe;
      return committed;
    }
    // Without records, the samples would be those of a transaction that has failed.
    if (!records.empty()) divergence_.samples().commit();
    for (auto& outgoing : records) outgoing.stored = true;
    skipped_records_ += rows.skipped;
    if (rows.dropped > 0)
      diagnostics().report("row-dropped"_code, "a trigger or constraint has dropped a row, which counts as delivered",
                           "to get a dead letter, replace IGNORE with ABORT");
    if (options_.is_mirror()) applied_ = {.offset = cursor_.last_offset, .writer = writer_};
    return core::ok();
  }

  const std::string name_;
  const WriteOptions options_;
  const std::unique_ptr<TableStore> store_;
  const TableStore::Traits traits_;
  drivers::changes::DivergenceDetector divergence_{diagnostics()};
  RestoreGuard restore_guard_;
  std::optional<std::int64_t> fence_;
  std::string writer_;
  MirrorCheckpoint applied_;
  WriterCursor cursor_;
  Clock::time_point deadline_;
  std::size_t transaction_records_ = 16'384;
  std::atomic<std::uint64_t> skipped_records_ = 0;
};

}  // namespace

std::unique_ptr<core::Destination> make_table_destination(std::string name, WriteOptions options,
                                                          std::unique_ptr<TableStore> store) {
  return std::make_unique<TableDestination>(std::move(name), std::move(options), std::move(store));
}

}  // namespace flexi::tables
