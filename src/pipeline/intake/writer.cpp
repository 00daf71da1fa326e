// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/writer.hpp"

#include <algorithm>

#include "pipeline/admin/disk_reserve.hpp"
#include "pipeline/cluster/stored_replies.hpp"
#include "pipeline/progress.hpp"
#include "pipeline/steps/step_run.hpp"

namespace flexi::pipeline {

using core::Result;
using core::Timestamp;

namespace {

constexpr std::chrono::seconds kMaintenanceInterval{1}, kIdleTrimInterval{60};
/// Trimming after this many new bytes lets the database reuse its pages instead of growing.
constexpr std::int64_t kTrimAfterBytes = 4 << 20, kTrimAfterOutputBytes = 2 << 20;
/// Of the batches in one commit, which other users of the database wait for.
constexpr std::int64_t kMaxCommittedBytes = 4 << 20;
constexpr std::size_t kMaxReleased = 1024;
/// For records that other processes have delayed.
constexpr std::chrono::milliseconds kDelayedCheckInterval{250};

core::Error try_later(std::string message) {
  auto error = core::overloaded(std::move(message));
  error.retry_after = std::chrono::seconds(1);
  return error;
}

std::vector<std::string_view> text_ids_of(const std::deque<SourceBatch>& batches,
                                          const std::deque<CallerMessage>& callers) {
  std::vector<std::string_view> ids;
  for (const auto& batch : batches)
    for (std::size_t i = 0; batch.has_text_ids && i < batch.batch->size(); ++i)
      ids.push_back((*batch.batch)[i].text_id);
  for (const auto& caller : callers) ids.push_back(core::Entry::decode(caller.entry).text_id);
  return ids;
}

std::deque<SourceBatch> take_oldest(std::deque<SourceBatch>& queue, std::size_t count, std::int64_t max_bytes) {
  std::deque<SourceBatch> oldest;
  for (std::int64_t bytes = 0; oldest.size() < count && bytes < max_bytes; queue.pop_front()) {
    if (!queue.front().run) bytes += std::ssize(queue.front().batch->bytes());  // EarlySteps has its own limit
    oldest.push_back(std::move(queue.front()));
  }
  return oldest;
}

/// Large outputs fill a commit after few batches, so a window beyond the number of workers would only take memory.
std::size_t window_of_steps(const std::deque<SourceBatch>& queue, std::size_t current, std::size_t workers) {
  const auto least = std::min(workers + 4, EarlySteps::kWindow);
  auto* const run = queue.empty() ? nullptr : queue.front().run.get();
  if (!run || !run->is_done()) return std::max(current, least);
  return run->outputs().bytes() > kMaxBatchBytes / 2 ? least : EarlySteps::kWindow;
}

template <class T>
void prepend(std::deque<T>& queue, std::deque<T>& older) {
  while (!older.empty()) {
    queue.push_front(std::move(older.back()));
    older.pop_back();
  }
}

}  // namespace

Writer::Writer(Flow& flow, FlowMetrics& metrics)
    : flow_(flow), environment_(flow.environment()), metrics_(metrics), trimmer_(flow),
      maintains_(!environment_.shared), task_(environment_.scheduler.create_task([this] { return step(); })) {
  flow_.subscribe_writer(task_);
}

void Writer::configure(Retention retention, WriteThrough::Queues queues, const DestinationSpec* steps) {
  const std::lock_guard lock(mutex_);
  early_steps_.configure(steps, retention, batches_);
  retention_ = retention;
  write_through_.set_queues(std::move(queues));
  next_delayed_ = trimmed_at_ = {};
  task_->wake();
}

void Writer::set_maintainer(bool maintains, std::chrono::milliseconds idle_interval) {
  idle_interval_ = idle_interval;
  if (!maintains_.exchange(maintains) && maintains) task_->wake();
}

void Writer::push(SourceBatch batch) {
  flow_.reserve(std::ssize(*batch.batch), std::ssize(batch.batch->bytes()));
  {
    std::lock_guard lock(mutex_);
    batches_.push_back(std::move(batch));
    early_steps_.start_newest(batches_, task_);
  }
  task_->wake();
}

void Writer::hurry() {
  is_hurried_ = true;
  task_->wake();
}

Result<void> Writer::publish(CallerMessage message) {
  const auto& limits = environment_.limits;
  const auto bytes = std::ssize(message.entry);
  const bool waits = core::Entry::decode(message.entry).expires_at != Timestamp{};
  if (waits && std::ssize(flow_.waiters()) >= limits.max_waiters)
    return try_later("too many callers are waiting for the queue");
  {
    std::lock_guard lock(mutex_);
    if (stopped_) return core::unavailable("the service is stopping");
    if (caller_count_ >= limits.max_waiting_writes || caller_bytes_ + bytes > limits.max_waiting_bytes)
      return try_later("the queue is busy, try again later");
    if (const auto quota = flow_.quota(); quota.full || quota.bytes + bytes > limits.max_bytes) {
      metrics_.refused.add();
      if (quota.disk_full) return disk_nearly_full("nothing was stored: try again later");
      return try_later("the queue is full");
    }
    flow_.reserve(1, bytes);
    caller_count_ += 1;
    caller_bytes_ += bytes;
    callers_.push_back(std::move(message));
  }
  task_->wake();
  return core::ok();
}

void Writer::withdraw(core::RowId source) {
  const auto writes = flow_.lock_writes();
  const auto committed = commit_waiting();
  if (committed) return;
  std::lock_guard lock(mutex_);
  std::erase_if(batches_, [&](const SourceBatch& batch) {
    if (batch.source.id != source) return false;
    flow_.reserve(-std::ssize(*batch.batch), -std::ssize(batch.batch->bytes()));
    environment_.log.warning("a source stopped before its records were saved",
                             {{"source", batch.source.identity.label},
                              {"records", batch.batch->size()},
                              {"because", committed.error().message}});
    return true;
  });
}

std::vector<std::string> Writer::unwritten_locators() {
  const auto writes = flow_.lock_writes();
  return unwritten_.locators();
}

void Writer::write_unwritten() {
  const auto writes = flow_.lock_writes();
  (void)unwritten_.write_all();  // step() tries again
}

void Writer::recheck_delayed() {
  const auto writes = flow_.lock_writes();
  next_delayed_ = {};
  task_->wake();
}

void Writer::stop() {
  if (std::lock_guard lock(mutex_); std::exchange(stopped_, true)) return;
  task_->stop();
  const auto writes = flow_.lock_writes();
  while (!callers_.empty()) (void)commit_waiting();  // a failure is the callers' answer
  flow_.waiters().expire(Timestamp::max());
  (void)unwritten_.write_all();  // a failure is like a crash
  for (Result<bool> more = maintains_ && retention_ && retention_->age.count() == 0; more && more.value();)
    more = trimmer_.trim(*retention_);
}

Timestamp Writer::step() {
  const StageTimer timer(cpu_seconds_);
  const auto writes = flow_.lock_writes();
  const auto& journal = environment_.journal;
  // First, because this may end the wait of batches.
  const auto written = unwritten_.maintain();
  const auto max_bytes = std::min(journal.space().commit_bytes, kMaxCommittedBytes);
  auto done = commit_waiting(DiskReserve(journal).allows_input() ? max_bytes : 0);
  if (done) done = written;
  const auto now = environment_.scheduler.now();
  // Also after a failure: trimming may free the space that the commit lacked.
  if (auto maintained = maintain(now); done && !maintained) done = maintained.error();
  if (done) {
    failures_ = 0;
    const auto next = std::min({next_maintenance_, early_steps_.deadline(), unwritten_.deadline()});
    return maintains_ ? std::min(next_delayed_, next) : next;
  }
  environment_.log
      .write(failures_ == 0 ? runtime::LogLevel::warning : runtime::LogLevel::debug, "records cannot be saved",
             {{"action", flow_.row().action}, {"because", done.error().message}, {"detail", done.error().detail}});
  return now + kJournalBackoff.delay(++failures_);
}

std::size_t Writer::plan_commit(bool is_urgent) {
  if (is_urgent || !callers_.empty()) early_steps_.suspend(batches_);
  const auto count = early_steps_.plan(batches_, task_);
  const bool is_due = unwritten_.plan(batches_);
  if (early_steps_.is_active()) window_ = window_of_steps(batches_, window_, environment_.scheduler.parallelism());
  else window_ = unwritten_.is_active() ? UnwrittenBatches::kWindow : 0;
  const bool is_waiting = unwritten_.is_active() || count < batches_.size() || !is_due;
  const bool was_waiting = flow_.set_writer_waiting(is_waiting);
  if (is_waiting && !was_waiting) task_->wake();  // a cursor may have advanced just before
  return is_due || is_urgent ? count : 0;
}

Result<void> Writer::commit_waiting(std::optional<std::int64_t> max_source_bytes) {
  std::unique_lock lock(mutex_);
  const bool is_hurried = is_hurried_.exchange(false);
  const auto count = plan_commit(is_hurried || !max_source_bytes);
  auto batches = take_oldest(batches_, count, max_source_bytes.value_or(core::DiskSpace::kUnlimited));
  if (batches.empty() && callers_.empty()) {
    lacks_space_ = count > 0;
    return core::ok();
  }

  const bool has_more = !batches.empty() && !batches_.empty();
  auto callers = std::exchange(callers_, {});
  lock.unlock();

  drop_unleased(batches);
  auto committed = batches.empty() && callers.empty() ? core::ok() : commit(batches, callers);
  if (!committed && environment_.shared && !batches.empty() && forfeits_lease(committed.error())) {
    for (const auto& batch : batches) batch.lease->forfeit();
    drop_unleased(batches);
    // The callers are not at fault, and go with the next commit.
    if (committed.error().kind == core::ErrorKind::conflict) committed = core::ok();
  }
  while (!committed && !callers.empty())
    if (const auto done = take_first(callers)) done(committed.error());
  flow_.notify();

  lacks_space_ = !committed && committed.error().code == core::kDiskFull && !batches.empty();
  if (!callers.empty() || (committed && has_more)) task_->wake();
  lock.lock();
  prepend(batches_, batches);
  prepend(callers_, callers);
  return committed;
}

/// Their sources have not been acknowledged, so the next holder reads them again.
void Writer::drop_unleased(std::deque<SourceBatch>& batches) {
  if (!environment_.shared) return;
  const auto now = environment_.scheduler.now();
  for (const auto& batch : batches)
    if (!batch.lease->is_valid(now)) batch.lease->forfeit();
  // A lease may be forfeited at any moment, and no batch may outlive an earlier one of its source.
  std::erase_if(batches, [this](const SourceBatch& batch) {
    if (!batch.lease->is_forfeited()) return false;
    flow_.reserve(-std::ssize(*batch.batch), -std::ssize(batch.batch->bytes()));
    return true;
  });
}

/// Removes what it has committed from both queues.
Result<void> Writer::commit(std::deque<SourceBatch>& batches, std::deque<CallerMessage>& callers) {
  FLEXI_TRY(const auto lock, flow_.lock_journal());
  core::Transaction transaction;
  Appender appender(flow_, transaction);
  Admission admission(flow_, transaction, appender, write_through_.enabled());
  FLEXI_TRY(admission.look_up(text_ids_of(batches, callers)));
  std::vector<std::uint64_t> duplicates;
  for (const auto& batch : batches) {
    FLEXI_TRY(const auto count, admission.admit(batch));
    duplicates.push_back(count);
  }
  early_steps_.stage(batches, appender, transaction);
  std::vector<Admission::Verdict> verdicts;
  for (const auto& caller : callers) {
    FLEXI_TRY(auto verdict, admission.admit(caller));
    if (verdict.deferred) break;
    verdicts.push_back(std::move(verdict));
  }
  for (const auto& batch : appender.finish()) {
    FLEXI_TRY(write_through_.publish(batch, flow_.row().action, transaction));
  }
  FLEXI_TRY(const auto changed, environment_.commit(transaction));
  write_through_.committed();
  early_steps_.committed(batches, transaction);
  unwritten_.committed(transaction);

  // Waiters are registered before apply() shows their records to the senders.
  for (std::size_t i = 0; i < verdicts.size(); ++i)
    if (verdicts[i].awaited) register_waiter(callers[i], verdicts[i]);
  flow_.apply(transaction, changed);
  followed_version_ = 0;  // a poll may have shown the outcome before its waiter was registered
  metrics_.count(transaction, flow_);
  for (const auto& row : transaction.held)
    if (row.state == core::HeldRow::State::delayed) next_delayed_ = std::min(next_delayed_, row.at);
  for (const auto& row : transaction.batches)
    if (row.locator.empty()) untrimmed_bytes_ += row.bytes;

  for (auto& verdict : verdicts)
    if (const auto done = take_first(callers)) done(std::move(verdict.answer));
  for (const auto count : duplicates) {
    const auto& batch = batches.front();
    flow_.reserve(-std::ssize(*batch.batch), -std::ssize(batch.batch->bytes()));
    batch.committed(batch, count);
    batches.pop_front();
  }
  return core::ok();
}

void Writer::register_waiter(CallerMessage& message, const Admission::Verdict& verdict) {
  const auto offset = *verdict.awaited;
  flow_.waiters().add(offset, core::Entry::decode(message.entry).expires_at, std::exchange(message.done, {}));
  if (!verdict.answer.value().duplicate) return;
  // The record is not new, so its sender may have finished it during the commit.
  for (const auto cursor : flow_.active_cursors()) {
    const auto delivery = environment_.journal.find_delivery(flow_.id(), cursor, offset);
    if (!delivery || !delivery.value()) continue;
    const auto outcome = OutcomeRuns::at(delivery.value()->outcomes, offset - delivery.value()->first).outcome;
    if (outcome == Outcome::delivered || outcome == Outcome::filtered) flow_.waiters().answer(offset, verdict.answer);
  }
}

RequestTarget::Done Writer::take_first(std::deque<CallerMessage>& callers) {
  auto message = std::move(callers.front());
  callers.pop_front();
  flow_.reserve(-1, -std::ssize(message.entry));
  std::lock_guard lock(mutex_);
  caller_count_ -= 1;
  caller_bytes_ -= std::ssize(message.entry);
  return std::move(message.done);
}

Result<void> Writer::release_delayed(Timestamp now) {
  if (std::ranges::all_of(flow_.cursors(), [](auto& cursor) { return cursor.counts.delayed == 0; })) {
    next_delayed_ = Timestamp::max();
    return core::ok();
  }
  FLEXI_TRY(const auto lock, flow_.lock_journal());
  core::Transaction transaction;
  Appender appender(flow_, transaction);
  auto next = Timestamp::max();
  for (const auto& cursor : flow_.cursors()) {
    if (cursor.parked || cursor.counts.delayed == 0) continue;
    core::Journal::HeldQuery query{.state = core::HeldRow::State::delayed, .cursor = cursor.id};
    FLEXI_TRY(const auto earliest, environment_.journal.list_held(query));
    if (!earliest.empty()) next = std::min(next, earliest.front().at);
    query.before = {now + std::chrono::microseconds(1), 0};
    query.limit = kMaxReleased;
    FLEXI_TRY(const auto due, environment_.journal.list_held(query));
    for (const auto& row : due) {
      FLEXI_TRY(appender.add_again(core::Entry::decode(row.entry), cursor.id));
      release(transaction, row);
    }
  }
  appender.finish();
  if (!transaction.released.empty()) {
    FLEXI_TRY(flow_.commit(transaction));
  }
  next_delayed_ = next;
  return core::ok();
}

Result<void> Writer::follow_cluster(Timestamp now) {
  const auto version = flow_.version();
  if (version == followed_version_) return core::ok();
  next_delayed_ = std::min(next_delayed_, now + kDelayedCheckInterval);
  FLEXI_TRY(answer_finished_waiters(flow_));
  followed_version_ = version;
  return core::ok();
}

bool Writer::check_disk() {
  const bool is_short = !DiskReserve(environment_.journal).allows_history();
  if (was_short_of_space_) flow_.notify();  // others may have freed the space that its sources wait for
  else if (is_short) trimmed_version_ = 0;
  was_short_of_space_ = is_short;
  return is_short && flow_.version() != trimmed_version_;
}

Result<void> Writer::maintain(Timestamp now) {
  const bool must_trim = check_disk();
  const auto trim_after = early_steps_.is_active() ? kTrimAfterOutputBytes : kTrimAfterBytes;
  if (must_trim || now >= next_maintenance_ || untrimmed_bytes_ >= trim_after) {
    next_maintenance_ = now + kMaintenanceInterval;
    untrimmed_bytes_ = 0;
    flow_.waiters().expire(now);
    if (maintains_ && retention_ && flow_.row().end > 0) {
      const auto version = flow_.version();
      const auto idle_interval =
          std::max(std::min<std::chrono::milliseconds>(retention_->age / 10, kIdleTrimInterval), idle_interval_.load());
      if (version != trimmed_version_ || now - trimmed_at_ >= idle_interval) {
        FLEXI_TRY(const bool more, trimmer_.trim(*retention_));
        if (more) {
          next_maintenance_ = now;
        } else {
          trimmed_version_ = version;
          trimmed_at_ = now;
        }
      }
    }
  }
  if (environment_.shared) {
    FLEXI_TRY(follow_cluster(now));
  }
  return maintains_ && now >= next_delayed_ ? release_delayed(now) : core::ok();
}

}  // namespace flexi::pipeline
