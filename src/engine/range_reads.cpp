// SPDX-License-Identifier: Apache-2.0
#include "engine/range_reads.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "engine/parallel.hpp"
#include "engine/range_turns.hpp"

namespace flexi::engine {

using core::Result;

namespace {

class RangeReader final : private core::InputObserver {
 public:
  explicit RangeReader(const RangeReads& reads) : reads_(reads), finished_(reads.conditions.size()) {}

  void read(std::size_t range) {
    turns_.begin(range);
    if (!has_failed_) read_range(range);
    turns_.end();
  }

  Result<std::int64_t> result() const {
    if (failure_) return *failure_;
    return read_.load();
  }

 private:
  void read_range(std::size_t range) {
    auto spool = std::make_unique<rows::RowSpool>(reads_.file);
    const auto add_progress = [this, range, &spool, reported = std::int64_t{0}](std::int64_t count) mutable {
      reads_.intake.on_progress(read_ += count - std::exchange(reported, count));
      // The destination need not wait for the end of the earliest range.
      const std::lock_guard lock(mutex_);
      if (range == next_ && !failure_) reads_.intake.spool.take_rows_of(*spool);
    };
    SpoolIntake intake({.spool = *spool,
                        .source_name = reads_.intake.source_name,
                        .is_cancelled = [this] { return has_failed_ || reads_.intake.is_cancelled(); },
                        .on_progress = add_progress,
                        .on_notice = reads_.intake.on_notice,
                        .before_steps = reads_.intake.before_steps,
                        .after_steps = reads_.intake.after_steps,
                        .condition = reads_.conditions[range],
                        .observer = reads_.observer ? static_cast<core::InputObserver*>(this) : nullptr});
    intake.report_to(reads_.diagnostics);
    auto outcome = intake.read(reads_.scan);
    spool->discard_open_batch();

    const std::lock_guard lock(mutex_);
    if (!outcome && !failure_) failure_ = std::move(outcome).error();
    has_failed_ = failure_.has_value();
    if (failure_) return;
    finished_[range] = std::move(spool);
    for (; next_ < finished_.size() && finished_[next_]; ++next_) {
      reads_.intake.spool.take_rows_of(*finished_[next_]);
      finished_[next_].reset();
    }
  }

  void observe_record(const core::Record& record, const core::Origin& origin) override {
    const std::lock_guard lock(mutex_);
    reads_.observer->observe_record(record, origin);
  }
  void observe_header(std::string_view, const core::FileHeader&) override {}

  const RangeReads& reads_;
  RangeTurns turns_{[this] { return reads_.intake.spool.is_replay_behind(); }, reads_.is_selective ? reads_.jobs : 1};
  std::atomic<std::int64_t> read_ = 0;
  std::atomic<bool> has_failed_ = false;
  std::mutex mutex_;                                       ///< the next three, and the observer
  std::vector<std::unique_ptr<rows::RowSpool>> finished_;  ///< by range, until the earlier ones have finished too
  std::size_t next_ = 0;
  std::optional<core::Error> failure_;
};

}  // namespace

Result<std::int64_t> read_ranges(const RangeReads& reads) {
  RangeReader reader(reads);
  run_in_parallel(reads.conditions.size(), reads.jobs, std::bind_front(&RangeReader::read, &reader));
  return reader.result();
}

}  // namespace flexi::engine
