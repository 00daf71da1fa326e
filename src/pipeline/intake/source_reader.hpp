// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <unordered_map>

#include "core/input_observer.hpp"
#include "core/rereadable_source.hpp"
#include "pipeline/cluster/former_group_ids.hpp"
#include "pipeline/cluster/part_locator.hpp"
#include "pipeline/intake/deferred_batches.hpp"
#include "pipeline/intake/lag_meter.hpp"
#include "pipeline/intake/loss_meter.hpp"
#include "pipeline/intake/probation.hpp"
#include "pipeline/intake/read_ahead.hpp"
#include "pipeline/intake/redelivery_filter.hpp"
#include "pipeline/intake/writer.hpp"
#include "runtime/async/wait_observer.hpp"

namespace flexi::pipeline {

/// Runs one source, again after each failure. It gives the records their ids, forms batches and hands them to the
/// flow's writer.
/// Lifetime/threads: any thread; the destructor stops it
class SourceReader final : public core::Intake, public LagMeter, public core::LocatingIntake {
 public:
  /// @param write_through FlowSpec::write_through
  /// @param lease         null outside a cluster
  SourceReader(Flow& flow, Writer& writer, LossMeter& loss_meter, core::SourceRow row, SourceSpec spec,
               bool write_through, std::shared_ptr<Lease> lease);
  ~SourceReader() override { stop(); }

  void start() { task_->wake(); }
  /// Does not wait, so that many sources can stop at the same time.
  void request_stop();
  void stop();
  void retry_now();
  const SourceSpec& spec() const { return spec_; }
  SourceStatus status() const;

 private:
  bool add(const core::Record& record, const core::Origin& origin) override;
  bool push(std::string_view checkpoint) override;
  bool push_in_snapshot(std::string_view checkpoint, core::Resumable resumable) override;
  std::chrono::milliseconds stall_timeout() const override { return 2 * environment_.limits.snapshot_wait; }
  std::size_t capacity() const override;
  std::uint64_t committed_count() const override { return committed_; }
  bool wait_committed(std::uint64_t count, std::chrono::milliseconds timeout) override;
  bool flush(std::chrono::milliseconds timeout) override;
  std::string checkpoint() const override;
  std::string accepted_checkpoint() override;
  bool needs_dedup_keys() const override { return write_through_ || row_.digest_ids_left > 0; }
  bool needs_control_events() const override { return spec_.needs_control_events; }
  bool takes_cells() const override;
  core::InputObserver* input_observer() const override { return spec_.input_observer.get(); }
  Member member() const override;
  bool sleep(std::chrono::milliseconds time) override;
  bool stopping() const override { return stopping_ || complete_ || is_suspended_; }
  void report_connected() override;
  void report_lost(std::uint64_t count, std::string_view reason) override;
  void report_caught_up() override;
  void report_lag(std::uint64_t records) override;
  std::optional<std::uint64_t> remaining() const override {
    return spec_.limit == 0 ? std::nullopt : std::optional(records_until_limit());
  }
  bool is_draining() const override { return spec_.drain; }
  void report_progress(std::uint64_t done, std::uint64_t total) override;
  void report_tables(std::span<const core::TableProgress> tables) override;
  void report_notice(std::string_view text) override;
  void report_partial_failure(std::string_view reason) override;

  core::Timestamp step();
  core::Result<void> load();
  core::Result<void> run();
  /// It has read records, or has found that there are none.
  void observe_progress();
  /// Requires `mutex_`.
  void recover_after_probation();
  void announce_lock(const std::string& lock) const;
  void begin_batch();
  void measure_open_batch();
  std::size_t records_until_limit() const;
  /// capacity() without SourceSpec::limit, which deferred batches may have used up.
  std::size_t room() const;
  /// @return false: the time has passed
  bool wait_for_room(std::chrono::milliseconds timeout = std::chrono::milliseconds::max());
  bool waits_for_disk() const;
  void yield_to_destinations();
  /// Of the open batch. Empty: it must be written.
  std::string locate_batch() const;
  // In part_reading.cpp, with accepted_checkpoint().
  core::Result<void> load_part();
  std::string locate_part_batch() const;

  /// Begins the next batch too.
  DeferredBatches::Item close_batch(std::string_view checkpoint);
  void submit(DeferredBatches::Item item);

  // In snapshot_waits.cpp.
  /// @return false: the snapshot has waited too long
  bool wait_in_snapshot();
  /// These wait for room.
  /// @return false: the source is stopping
  bool submit_oldest_deferred();
  bool submit_all_deferred();
  /// After each run.
  /// @return its result, unless it was suspended
  core::Result<void> finish_run(core::Result<void> result);

  // In source_batches.cpp, with the other functions of the open batch.
  static std::size_t waiting_cost(const SourceBatch& batch);
  void add_entry(const core::Record& record, const core::Origin& origin);
  /// Such a row has only a position and a schema, and is never redelivered (takes_cells()).
  void add_cells(std::string_view row, const core::Origin& origin);
  /// Sets the fields that only an extended entry has.
  void extend(core::Entry& entry, const core::Origin& origin);
  /// Empty: the record keeps its position id.
  std::string text_id_of(const core::Record& record, const core::Origin& origin) const;
  bool wait_for_commits(std::chrono::milliseconds timeout, const std::function<bool()>& ready);
  void on_committed(const SourceBatch& batch, std::uint64_t duplicates);

  Flow& flow_;
  const Environment& environment_;
  Writer& writer_;
  LossMeter& loss_meter_;
  const SourceSpec spec_;
  const core::FlowRow flow_row_;
  const bool write_through_;
  const std::shared_ptr<Lease> lease_;
  const std::string reader_name_;
  runtime::Metrics::Counter counter_;

  // Used by the source's thread only.
  core::SourceRow row_;  ///< as of the last push
  std::unique_ptr<core::Source> source_;
  std::optional<RedeliveryFilter> filter_;
  LossAccount losses_;
  mutable std::optional<ReadAhead> read_ahead_;  ///< of a part
  FormerGroupIds former_group_;
  std::optional<PartLocator> part_locator_;    ///< of the open batch, if its records need not be written
  std::shared_ptr<GroupFilter> group_filter_;  ///< used by the writer
  std::unordered_map<std::string, core::Timestamp> in_doubt_;  ///< Journal::FormerSource::in_doubt
  std::shared_ptr<core::Batch> batch_;
  SourceBatch open_;  ///< describes batch_
  std::size_t batch_limit_ = 0;
  std::uint64_t batch_checksum_ = 0;  ///< BatchLocator::checksum
  bool continues_partition_ = false;  ///< the last checkpoint is in the partition of all records since
  std::string partition_, origin_;
  std::uint64_t partition_base_ = 0;
  std::uint64_t next_unnumbered_;  ///< records without positions are numbered from a random start
  std::int64_t failures_ = 0;
  core::Timestamp retry_at_{};
  std::uint64_t pushed_ = 0;  ///< records towards SourceSpec::limit
  bool complete_ = false;     ///< it has been drained, or has reached its limit
  bool ended_ = false, pushed_while_stopping_ = false;
  DeferredBatches deferred_;
  std::optional<core::Error> deferral_failure_;
  /// Since the snapshot last made progress.
  std::chrono::steady_clock::duration snapshot_waited_{};
  std::size_t snapshot_bytes_ = 0;
  bool is_suspended_ = false;  ///< this run is being stopped to end its snapshot, and another follows
  bool has_reported_deferral_ = false;

  std::atomic<bool> stopping_ = false, retry_now_ = false;
  std::atomic<std::uint64_t> committed_ = 0;
  std::atomic<std::size_t> max_batch_bytes_ = kMaxBatchBytes;
  std::atomic<std::size_t> uncommitted_batches_ = 0, uncommitted_bytes_ = 0;

  mutable std::mutex mutex_;  ///< the next four members
  SourceStatus status_;
  Probation probation_;
  std::string partial_failure_;
  std::string committed_checkpoint_;

  runtime::WaitObserver waits_{[this] { return stopping_.load(); }, [this](auto& lock) { announce_lock(lock); }};
  const std::unique_ptr<Scheduler::Task> task_;
};

}  // namespace flexi::pipeline
