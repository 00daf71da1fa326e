// SPDX-License-Identifier: Apache-2.0
// The part of SourceReader that limits how long a source waits with an open snapshot.
//
// Invariant: batches reach the writer in order. Once a deferred one is dropped, so are all later ones of that run.
#include <chrono>
#include <utility>

#include "pipeline/intake/source_reader.hpp"

namespace flexi::pipeline {

namespace {

// A snapshot's events compress so well that most of a commit's cost does not depend on their number.
constexpr std::size_t kLongSnapshotRecords = 100'000, kLongSnapshotBatchBytes = 2 * kMaxBatchBytes;

}  // namespace

bool SourceReader::wait_in_snapshot() {
  // Waits add up until more has been read than the sockets buffer, because the server sees no progress before that.
  constexpr std::size_t kProgressBytes = 32 << 20;
  snapshot_bytes_ += batch_->bytes().size();
  if (snapshot_bytes_ >= kProgressBytes) {
    snapshot_bytes_ = 0;
    snapshot_waited_ = {};
  }
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(environment_.limits.snapshot_wait - snapshot_waited_);
  const auto start = std::chrono::steady_clock::now();
  const bool has_room = wait_for_room(left);
  snapshot_waited_ += std::chrono::steady_clock::now() - start;
  return has_room;
}

bool SourceReader::push_in_snapshot(std::string_view checkpoint, core::Resumable resumable) {
  if (is_suspended_ || records_until_limit() == 0) return false;
  measure_open_batch();
  const bool has_room = deferred_.empty() && wait_in_snapshot();
  if (stopping_) return push(checkpoint);
  if (has_room) {
    yield_to_destinations();
    const bool is_long = is_full(*batch_) && pushed_ >= kLongSnapshotRecords;
    submit(close_batch(checkpoint));
    if (is_long && max_batch_bytes_ == kMaxBatchBytes) {
      max_batch_bytes_ = environment_.journal.space().fit_bytes(kLongSnapshotBatchBytes);
      batch_->reserve(kLongSnapshotBatchBytes + kMaxBatchBytes / 16);
    }
    return true;
  }

  deferred_.push(close_batch(checkpoint));
  if (resumable == core::Resumable::yes && spec_.resumes) {
    report_notice("the backlog is full, so the snapshot is closed; reading resumes once there is room");
    is_suspended_ = true;
    return true;
  }
  if (!has_reported_deferral_)
    report_notice("the backlog is full, so the remaining rows go to a temporary file, as far as it has room");
  has_reported_deferral_ = true;
  while (!deferred_.empty()) {
    // The file may share the journal's disk, whose reserve it must leave alone.
    const bool is_put_aside = room() == 0 && !waits_for_disk() && deferred_.spill_newest();
    if (is_put_aside) break;
    const bool is_submitted = submit_oldest_deferred();
    if (!is_submitted) return false;
  }
  return true;
}

bool SourceReader::submit_oldest_deferred() {
  wait_for_room();
  if (stopping_ || deferral_failure_) return false;
  auto item = deferred_.pop();
  if (!item) {
    deferral_failure_ = std::move(item).error();
    is_suspended_ = true;
    return false;
  }
  submit(std::move(item).value());
  return true;
}

bool SourceReader::submit_all_deferred() {
  bool is_submitted = true;
  while (is_submitted && !deferred_.empty()) is_submitted = submit_oldest_deferred();
  return is_submitted;
}

core::Result<void> SourceReader::finish_run(core::Result<void> result) {
  submit_all_deferred();
  pushed_ -= deferred_.records();
  deferred_ = {};
  snapshot_waited_ = {};
  has_reported_deferral_ = false;
  const auto failure = std::exchange(deferral_failure_, std::nullopt);
  if (failure) return *failure;
  return is_suspended_ ? core::ok() : std::move(result);
}

}  // namespace flexi::pipeline
