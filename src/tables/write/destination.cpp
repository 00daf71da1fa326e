// SPDX-License-Identifier: Apache-2.0
#include "tables/write/destination.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <ctime>
#include <iterator>
#include <mutex>

#include "core/destination_traits.hpp"
#include "core/exclusive_destination.hpp"
#include "core/sequential_access.hpp"
#include "drivers/endpoint/first_run.hpp"
#include "drivers/endpoint/lasting_error.hpp"
#include "runtime/prefetch.hpp"
#include "tables/cascade_event.hpp"
#include "tables/write/applier.hpp"
#include "tables/write/masked_columns.hpp"
#include "tables/write/replacement.hpp"
#include "tables/write/row_cells.hpp"
#include "tables/write/writer_position.hpp"

namespace flexi::tables {

using core::Result;

namespace {

/// Exact to a few milliseconds, and cheap enough to be read for each row.
std::chrono::nanoseconds coarse_time() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

class TableDestination final
    : public core::Destination,
      public core::RecordDiagnosis,
      public core::ExclusiveDestination,
      public drivers::FirstRunProbe,
      public ReplaceableTable,
      public CascadeDestination,
      public MaskedDestination,
      public RowCellsDestination {
 public:
  TableDestination(std::string name, WriteOptions options, std::unique_ptr<TableStore> store)
      : name_(std::move(name)), options_(std::move(options)), store_(std::move(store)), traits_(store_->traits()) {}

  bool takes_control_events() const override { return options_.is_mirror() && options_.create; }
  bool takes_cells() const override {
    return options_.is_mirror() ? takes_control_events() && can_copy_cells() : row_cells_.is_open();
  }
  bool may_take_row_cells() const override {
    const bool has_roles = !options_.upsert.empty() || !options_.payload.empty() || options_.creates_id_column;
    return !options_.is_mirror() && can_copy_cells() && !has_roles && options_.mirror.cast.empty();
  }
  bool overwrites_by_key() const override { return options_.is_mirror() || !options_.upsert.empty(); }
  void expect_masks(MaskedColumns columns) override {
    const std::lock_guard lock(masks_mutex_);
    next_masks_ = std::move(columns);
  }
  bool applies_cascades() const override {
    return takes_control_events() && options_.table.empty() && options_.document.empty() &&
           !options_.clear.never_clears();
  }
  std::size_t max_batch_records() const override { return traits_.max_batch_records; }
  std::uint64_t skipped_records() const override { return skipped_records_; }
  void set_fence(std::string_view writer, std::uint64_t token) override { position_.set_fence(writer, token); }
  std::string checkpoint() const override { return position_.applied().str(divergence_.samples().str()); }

  Result<void> resume(std::string_view checkpoint) override {
    position_.resume(MirrorCheckpoint::parse(checkpoint));
    divergence_.samples().resume(MirrorCheckpoint::samples_of(checkpoint));
    return core::ok();
  }

  Result<void> deliver(const core::Delivery& delivery) override {
    suspects_record_ = may_concern_row_ = false;
    auto result = migration_ ? await_migration(delivery.records) : connect_and_store(delivery);
    if (result && !migration_) result = store_->release();
    if (result) return result;
    store_->disconnect();
    result.error().message.insert(0, name_ + ": ");
    return drivers::as_unavailable(std::move(result).error());
  }

  bool keep_open() override { return exclusive_store_ && exclusive_store_->keep_open(); }
  void close() override {
    if (exclusive_store_) exclusive_store_->close();
  }

  Result<std::string> probe() override { return end_probe(inspect(false)); }
  Result<std::string> probe_first_run() override { return end_probe(inspect(true)); }

  const std::string& address_name() const override { return name_; }
  const WriteOptions& write_options() const override { return options_; }
  TableStore& table_store() override { return *store_; }

  bool suspects_record() const override { return suspects_record_; }

  /// Tries a later row and then this one. A mirror that skipped a change would differ from its source.
  bool is_at_fault(const core::Outgoing& record, std::span<const core::Outgoing> following) override {
    if (options_.is_mirror() || !may_concern_row_) return false;
    const auto writer = position_.writer().name;
    auto applier = make_applier({.records = {}, .writer = writer});
    const auto is_taken = [&](auto& other) {
      return Clock::now() < deadline_ && rehearse(*applier, other).has_value();
    };
    const bool works = connect(*applier, writer) && std::ranges::any_of(following, is_taken);
    const bool is_culprit = works && !rehearse(*applier, record) && store_->may_concern_row();
    applier.reset();
    store_->disconnect();
    return is_culprit;
  }

 private:
  using Clock = std::chrono::steady_clock;
  using Records = std::span<core::Outgoing>;
  static constexpr std::chrono::seconds kTimeSlice{1};
  static constexpr std::size_t kRecordsAfterRejection = 64, kFirstTransactionRecords = 16'384;

  /// A transaction that is not committed yet.
  struct Attempt {
    bool may_end_after_ddl = false;
    std::size_t count = 0;  ///< the records that it has begun to write
    bool is_flushing = false, is_migration = false;
    TableStore::Counts rows{};
  };

  /// A native migration that is running.
  struct Migration {
    std::vector<std::uint64_t> offsets{};  ///< of the records that it stores
  };

  bool can_copy_cells() const {
    const auto& cells = options_.cells;
    const bool changes_values = !cells.null.empty() || !cells.dates.empty() || !cells.decimal.empty() ||
                                options_.empty.name != "auto" || options_.durations.is_set();
    return store_->takes_cells() && options_.document.empty() && !changes_values;
  }

  bool has_row_cells(std::span<const core::Outgoing> records) const {
    return !options_.is_mirror() && !records.empty() && records.front().has_cells;
  }

  std::unique_ptr<Applier> make_applier(const core::Delivery& delivery) {
    const std::lock_guard lock(masks_mutex_);
    options_.masked = next_masks_;
    if (options_.is_mirror()) return make_change_applier(*store_, options_, delivery, divergence_, diagnostics());
    if (has_row_cells(delivery.records))
      return make_row_cells_applier(*store_, options_, delivery, row_cells_.schema(), diagnostics());
    return make_row_applier(*store_, options_, delivery, diagnostics());
  }

  Result<std::string> inspect(bool is_first_run) {
    FLEXI_TRY(const bool exists, store_->connect_to_probe());
    if (!exists) return std::string("as a new file");
    Writer writer{.name = "probe"};
    const auto applier = make_applier({.records = {}, .writer = writer.name});
    FLEXI_TRY(auto found, applier->probe());
    FLEXI_TRY(writer.deduplication, applier->deduplication());
    FLEXI_TRY(store_->check_privileges(is_first_run ? &writer : nullptr, diagnostics()));
    return found;
  }

  Result<std::string> end_probe(Result<std::string> result) {
    store_->disconnect();
    if (!result) result.error().message.insert(0, name_ + ": ");
    return result;
  }

  Result<void> connect(Applier& applier, std::string_view writer) {
    FLEXI_TRY(store_->connect(diagnostics()));
    FLEXI_TRY(const auto deduplication, applier.deduplication());
    FLEXI_TRY(position_.open(std::string(writer), deduplication));
    deadline_ = Clock::now() + kTimeSlice;
    return core::ok();
  }

  Result<void> connect_and_store(const core::Delivery& delivery) {
    const auto applier = make_applier(delivery);
    if (auto connected = connect(*applier, delivery.writer); !connected) {
      connected.error().sent = core::Sent::no;
      return connected;
    }
    action_ = delivery.action;
    const auto records = row_cells_.is_open() ? first_of_one_form(delivery.records) : delivery.records;
    auto stored = store(*applier, records);
    if (stored && !has_row_cells(records) && may_take_row_cells()) row_cells_.note_stored(records);
    if (stored) return stored;
    const auto& error = stored.error();
    suspects_record_ =
        may_concern_row_ || error.sent == core::Sent::maybe || error.kind == core::ErrorKind::deadline_exceeded;
    return stored;
  }

  /// Where DDL commits, write() starts the transaction.
  Result<void> begin() {
    if (!traits_.ddl_commits) {
      FLEXI_TRY(store_->begin());
    }
    return position_.load();
  }

  Result<Records> skip_stored(Records records) {
    auto rest = position_.skip_stored(records);
    if (!records.front().stored) return rest;
    divergence_.samples().clear();
    // The transaction that stored the first row of a run may have ended before its last.
    auto& last = *std::prev(std::ranges::find(records, false, &core::Outgoing::stored));
    if (!last.is_run()) return rest;
    last.stored = false;
    last.must_split = true;
    return Records();
  }

  Result<void> store(Applier& applier, Records records) {
    is_searching_ = false;
    for (bool follows_ddl = false; !records.empty() && !migration_;) {
      FLEXI_TRY(begin());
      FLEXI_TRY(records, skip_stored(records));
      if (records.empty()) return commit({}, {});
      Attempt attempt{.may_end_after_ddl = traits_.ddl_blocks_readers && !follows_ddl};
      const auto written = write(applier, records.first(std::min(records.size(), transaction_records_)), attempt);
      follows_ddl = written && attempt.count == 0;
      if (!written) {
        FLEXI_TRY(records, recover(applier, records, attempt, written.error()));
        continue;
      }
      FLEXI_TRY(commit(records.first(attempt.count), attempt));
      records = records.subspan(attempt.count);
      const bool may_grow = transaction_records_ < kFirstTransactionRecords || Clock::now() < deadline_;
      if (!is_searching_ && may_grow) transaction_records_ = std::min(2 * transaction_records_, max_batch_records());
      if (!follows_ddl && Clock::now() > deadline_) break;
    }
    return core::ok();
  }

  /// After a failed transaction.
  /// @return the records with which the delivery continues
  Result<Records> recover(Applier& applier, Records records, const Attempt& attempt, const core::Error& error) {
    if (has_row_cells(records)) row_cells_.close();
    if (const auto undone = store_->roll_back(); !undone) return error;
    if (has_row_cells(records)) {
      records.front().must_split = true;
      return Records();
    }
    const auto attempted = records.first(std::max<std::size_t>(attempt.count, 1));
    if (const auto run = std::ranges::find_if(attempted, &core::Outgoing::is_run); run != attempted.end()) {
      run->must_split = true;  // errors and repairs concern single rows
      return Records();
    }
    const bool is_alone = attempt.count <= 1, is_transient = core::is_transient(error.kind);
    const bool was_outdated = store_->expire_definitions();
    if (error.code == kWriteAgain && Clock::now() < deadline_ + kTimeout) return records;
    if (was_outdated && (is_alone || is_transient) && error.kind != core::ErrorKind::deadline_exceeded) return records;
    if (auto* migrations = store_->migrations(); migrations && migrations->schedule_repair(error, is_alone, action_)) {
      FLEXI_TRY(begin());
      FLEXI_TRY(commit({}, {.is_migration = true}));
      return Clock::now() < deadline_ ? records : Records();
    }
    if (is_alone && applier.can_relax(error)) {
      FLEXI_TRY(begin());
      FLEXI_TRY(applier.relax(error));
      FLEXI_TRY(commit({}, {}));
      return records;
    }
    if (is_alone && applier.rejects(error)) return reject_first(applier, records, error);

    is_searching_ = true;
    const bool is_last_at_fault = !attempt.is_flushing && error.code != kUnknownRow;
    if (!is_alone) transaction_records_ = is_last_at_fault ? attempt.count - 1 : attempt.count / 2;
    // Deadlocks and lock time-outs concern no particular record.
    const bool waits = is_alone || (is_transient && (!is_last_at_fault || Clock::now() > deadline_));
    if (!waits) return records;
    may_concern_row_ = store_->may_concern_row();
    return error;
  }

  Result<Records> reject_first(Applier& applier, Records records, const core::Error& error) {
    records.front().reject(store_->explain_refusal(error));
    transaction_records_ = std::max(last_committed_, kRecordsAfterRejection);
    is_searching_ = false;
    if (options_.is_mirror()) return Records();
    // Saves a search for each of a run of bad rows, unless the rehearsal might rewrite the table.
    const bool rehearses = !options_.create || !traits_.ddl_blocks_readers;
    for (records = records.subspan(1); rehearses && !records.empty() && Clock::now() < deadline_;
         records = records.subspan(1)) {
      const auto written = rehearse(applier, records.front());
      if (written) break;
      if (!applier.rejects(written.error())) return Records();
      records.front().reject(store_->explain_refusal(written.error()));
    }
    // A rejection must be committed before the cursor passes it.
    return position_.writer().has_cursor() || Clock::now() > deadline_ ? Records() : records;
  }

  /// Writes a row, and rolls back.
  Result<void> rehearse(Applier& applier, const core::Outgoing& outgoing) {
    Attempt attempt;
    auto written = begin();
    if (written) written = write(applier, {&outgoing, 1}, attempt);
    else written.error().kind = core::ErrorKind::unavailable;
    FLEXI_TRY(store_->roll_back());
    return written;
  }

  /// Leaves the transaction open.
  Result<void> write(Applier& applier, std::span<const core::Outgoing> records, Attempt& attempt) {
    FLEXI_TRY(const auto fit, applier.prepare(records));
    if (fit.is_new_table && has_stored_)
      diagnostics().report("table-dropped"_code, "the table was dropped, and the new one lacks the earlier rows",
                           "to read them again, use copy --restart, or reset the source");
    if (fit.is_locked && attempt.may_end_after_ddl) return core::ok();
    if (traits_.ddl_commits) {
      FLEXI_TRY(store_->begin());
    }
    const auto end = coarse_time() + kTimeSlice;
    for (const auto& outgoing : records.first(fit.count)) {
      runtime::prefetch_start(records[std::min(attempt.count + 2, fit.count - 1)].record.value_bytes());
      core::expect_reads_after(&outgoing, sizeof outgoing);
      ++attempt.count;
      FLEXI_TRY(const auto outcome, applier.apply(outgoing, attempt.count == 1));
      const bool is_preparing = outcome == Applier::Outcome::preparing;
      if (outcome == Applier::Outcome::postponed || is_preparing) --attempt.count;
      if (outcome == Applier::Outcome::grouping) continue;
      attempt.is_migration = outcome == Applier::Outcome::migrating || is_preparing;
      if (outcome != Applier::Outcome::written) break;
      if (coarse_time() > end) break;
    }
    attempt.is_flushing = true;
    // It travels with the last writes, so the cursor row is locked before the commit is sent.
    FLEXI_TRY(position_.advance(records.first(attempt.count)));
    FLEXI_TRY(applier.flush());
    FLEXI_TRY(attempt.rows, store_->finish_writes());
    return core::ok();
  }

  Result<void> commit(Records records, const Attempt& attempt) {
    if (attempt.is_migration) {
      migration_ = Migration{};
      for (const auto& outgoing : records) migration_->offsets.push_back(outgoing.offset);
      return await_migration(records);
    }
    if (auto committed = store_->commit(); !committed) {
      committed.error().sent = core::Sent::maybe;
      return committed;
    }
    position_.note_commit();
    // Without records, the samples would be those of a transaction that has failed.
    if (!records.empty()) divergence_.samples().commit();
    for (auto& outgoing : records) {
      core::expect_writes_after(outgoing);
      outgoing.stored = true;
    }
    last_committed_ = records.size();
    has_stored_ |= !records.empty();
    skipped_records_ += attempt.rows.skipped;
    if (attempt.rows.dropped > 0)
      diagnostics().report("row-dropped"_code, "a trigger or constraint has dropped a row, which counts as delivered",
                           "to get a dead letter, replace IGNORE with ABORT");
    return core::ok();
  }

  Result<void> await_migration(Records records) {
    const auto has_ended = store_->migrations()->commit();
    if (has_ended && !has_ended.value()) return core::ok();
    const auto offsets = std::move(migration_->offsets);
    migration_.reset();
    if (!has_ended) return has_ended.error();
    position_.note_commit();
    for (auto& outgoing : records.first(std::min(records.size(), offsets.size())))
      if (std::ranges::count(offsets, outgoing.offset) > 0) outgoing.stored = true;
    return core::ok();
  }

  const std::string name_;
  WriteOptions options_;
  std::mutex masks_mutex_;
  MaskedColumns next_masks_;  ///< a reload may set them during a delivery
  const std::unique_ptr<TableStore> store_;
  const TableStore::Traits traits_;
  core::ExclusiveDestination* const exclusive_store_ = dynamic_cast<core::ExclusiveDestination*>(store_.get());
  drivers::changes::DivergenceDetector divergence_{diagnostics()};
  WriterPosition position_{*store_, options_.is_mirror()};
  std::optional<Migration> migration_;
  RowCellsGate row_cells_;
  std::size_t transaction_records_ = kFirstTransactionRecords, last_committed_ = 0;
  std::atomic<std::uint64_t> skipped_records_ = 0;
  bool has_stored_ = false;

  // Of the last delivery.
  std::string action_;
  Clock::time_point deadline_;
  bool is_searching_ = false;  ///< for a refused record, so transactions do not grow
  bool suspects_record_ = false, may_concern_row_ = false;
};

}  // namespace

std::unique_ptr<core::Destination> make_table_destination(std::string name, WriteOptions options,
                                                          std::unique_ptr<TableStore> store) {
  return std::make_unique<TableDestination>(std::move(name), std::move(options), std::move(store));
}

}  // namespace flexi::tables
