// SPDX-License-Identifier: Apache-2.0
#include "pipeline/sender.hpp"

#include <algorithm>

#include "drivers/wire/service_answer.hpp"
#include "pipeline/stored_replies.hpp"
#include "runtime/async/completion.hpp"

namespace flexi::pipeline {

using core::Result;
using core::Timestamp;

namespace {

/// Failed attempts alone are saved at most this often, because an outage produces thousands.
constexpr std::chrono::milliseconds kFailureCommitInterval{500};
constexpr std::chrono::milliseconds kLeaseCheckInterval{100};

}  // namespace

Sender::Sender(Flow& flow, FlowMetrics& metrics, core::RowId cursor, std::string writer, std::shared_ptr<Lease> lease)
    : flow_(flow), environment_(flow.environment()), metrics_(metrics), cursor_(cursor), writer_(std::move(writer)), lease_(std::move(lease)),
      window_(flow, cursor), guard_(window_.progress().crash, environment_.limits.delivery_limit),
      task_(environment_.scheduler.create_task("sender", [this] { return step(); })) {
  flow_.subscribe(cursor_, task_);
}

Sender::~Sender() {
  flow_.subscribe(cursor_, nullptr);
  if (flow_.is_for_steps({cursor_})) set_destination({});  // ends a wait for a service
  task_->stop();
  collect_answers();
  if (guard_.disarm() || commit_at_ != Timestamp::max()) (void)commit();  // a failure is like a crash
}

void Sender::set_destination(std::optional<DestinationSpec> destination) {
  {
    std::lock_guard lock(mutex_);
    next_destination_ = std::move(destination);
    destination_changed_ = true;
  }
  task_->wake();
}

bool Sender::is_idle() const {
  std::lock_guard lock(mutex_);
  return !has_destination_ && !next_destination_ && in_flight_ == 0;
}

void Sender::retry_now() {
  retry_now_ = true;
  task_->wake();
}

void Sender::describe(DestinationStatus& status) const {
  // A webhook that rejects everything has no backlog. Once no more messages come, its failure says less and less about the present.
  constexpr std::chrono::hours kFailureHolds{1};
  status.delivered = delivered_;
  if (status.parked) return;
  const auto now = environment_.scheduler.now();
  if (status.counts.pending > 0) status.oldest = oldest_;
  if (const Timestamp until = held_until_; until > now) status.held_until = until;
  std::lock_guard lock(mutex_);
  status.last_error = last_error_, status.last_error_at = last_error_at_;
  if (status.counts.pending > 0 || (failure_outlasts_backlog_ && now < last_error_at_ + kFailureHolds)) status.failure = failure_;
}

Timestamp Sender::step() {
  if (lease_ && lease_->is_forfeited()) return Scheduler::kWhenWoken;
  const auto next = work();
  if (next) return std::min(next.value(), commit_at_);
  const auto& error = next.error();
  environment_.log.write(journal_failures_ == 0 ? runtime::LogLevel::warning : runtime::LogLevel::debug, "delivery progress cannot be saved",
                         {{"action", flow_.cursor(cursor_).identity.label}, {"because", error.message}, {"detail", error.detail}});
  std::lock_guard lock(mutex_);
  failure_ = error.message;
  return environment_.scheduler.now() + kJournalBackoff.delay(++journal_failures_);
}

Result<Timestamp> Sender::work() {
  collect_answers();
  if (commit_at_ <= environment_.scheduler.now()) {
    FLEXI_TRY(commit());
  }
  adopt_destination();
  if (!destination_) return Scheduler::kWhenWoken;
  if (retry_now_.exchange(false)) end_back_off();
  if (flow_.is_paused(cursor_)) {
    FLEXI_TRY(fill_window(1, 1, Window::Storage::copied));  // for the age of the backlog
    return Scheduler::kWhenWoken;
  }
  if (!may_send()) return environment_.scheduler.now() + kLeaseCheckInterval;
  if (destination_->into) return send_outputs();
  return destination_->ordered ? send_batch() : send_requests();
}

void Sender::adopt_destination() {
  std::unique_lock lock(mutex_);
  if (!std::exchange(destination_changed_, false)) return;
  const auto former = std::exchange(destination_, std::exchange(next_destination_, {}));
  const bool same =
      former && destination_ && former->ordered == destination_->ordered && former->requests == destination_->requests && former->steps == destination_->steps;
  if (!same) failure_.clear();
  has_destination_ = destination_.has_value();
  lock.unlock();

  const auto flow = flow_.row();
  action_ = flow.first_action;
  if (destination_) retry_ = destination_->retry;
  if (destination_ && (destination_->shape || destination_->steps))
    filtered_counter_ = environment_.metrics.counter("flexi_filtered_total", "Messages that an action's `when` left out", {{"action", flow.action}});
  if (same) return;
  resumed_ = false;
  destination_failures_ = rejections_ = 0;
  flow_.waiters().set_outage({});
  if (destination_) end_back_off();
}

void Sender::end_back_off() {
  retry_at_ = held_until_ = Timestamp{};
  for (auto& item : window_.items())
    if (item.failures) item.failures->retry_at = {};
}

Result<void> Sender::commit() {
  if (lease_ && lease_->is_forfeited()) return core::conflict("this process no longer owns the destination");
  core::Transaction transaction;
  window_.stage(transaction);
  transaction.change(cursor_).added.redelivered = redelivered_;
  transaction.attempts = attempts_;
  if (!pause_.empty()) transaction.pauses.push_back({cursor_, pause_});
  if (lease_) {
    transaction.fences.push_back(lease_->row());
    for (const auto& [offset, result] : for_waiters_)
      if (window_.at(offset).entry().expires_at != Timestamp{}) store_reply(transaction, offset, result);
  }
  if (const auto committed = forwarder_ ? forwarder_->commit(flow_, transaction) : flow_.commit(transaction); !committed) {
    if (lease_ && forfeits_lease(committed.error())) lease_->forfeit();
    return committed;
  }
  window_.committed();
  forwarder_.reset();
  attempts_.clear(), pause_.clear();
  metrics_.count(transaction, flow_);
  delivered_ += static_cast<std::uint64_t>(transaction.change(cursor_).added.delivered);
  redelivered_ = journal_failures_ = 0;
  committed_at_ = environment_.scheduler.now();
  commit_at_ = Timestamp::max();
  for (const auto& [offset, result] : std::exchange(for_waiters_, {})) flow_.waiters().answer(offset, result);
  return core::ok();
}

Result<void> Sender::fill_window(std::size_t max_records, std::size_t max_bytes, Window::Storage storage) {
  FLEXI_TRY(window_.fill(max_records, max_bytes, storage));
  if (window_.items().empty()) {
    oldest_ = retry_at_ = Timestamp{};
    flow_.waiters().set_outage({});
  } else {
    const auto& oldest = window_.items().front();
    // After a restart, the next attempt may be an hour away.
    if (oldest_.exchange(oldest.row->appended_at) == Timestamp{} && oldest.failures && oldest.outcome == Outcome::pending) {
      std::lock_guard lock(mutex_);
      if (last_error_.empty()) failure_ = oldest.failures->reason;
    }
  }
  return core::ok();
}

Result<void> Sender::arm(std::size_t records, core::Offset last) {
  if (!guard_.arm(records, last)) return core::ok();
  commit_at_ = Scheduler::kAgain;
  return commit();
}

bool Sender::withhold(Item& item, const core::Entry& entry) {
  if (guard_.is_culprit(item.offset)) {
    auto& failures = item.edit_failures();
    failures.reason = "internal: the process died " + std::to_string(guard_.crashes()) + " times while it handled this message";
    failures.counted += static_cast<std::int64_t>(guard_.crashes());
    guard_.acquit_all();
    finish(item, Outcome::dead);
    return true;
  }
  if (entry.expires_at == Timestamp{} || !abandon(item, entry, environment_.scheduler.now())) return false;
  finish(item, Outcome::expired);
  for_waiters_.emplace_back(item.offset, runtime::cancelled_error(core::Sent::maybe));
  return true;
}

bool Sender::abandon(const Item& item, const core::Entry& entry, Timestamp time) {
  if (entry.expires_at == Timestamp{} || entry.expires_at > time) return false;
  const auto writes = flow_.lock_writes();
  const auto lock = flow_.lock_journal();
  if (!lock) return false;
  auto keys = environment_.journal.find_keys(flow_.id(), {&entry.text_id, 1});
  if (!keys) return false;
  std::erase_if(keys.value(), [&item](auto& key) { return key.offset != item.offset; });
  if (std::ranges::any_of(keys.value(), [time](auto& key) { return key.expires_at == Timestamp{} || key.expires_at > time; })) return false;
  if (lease_) {
    // Callers of other processes see only the journal.
    for (auto& key : keys.value()) key.expires_at = core::KeyRow::kAbandoned;
    const auto marked = flow_.commit({.keys = std::move(keys).value(), .fences = {lease_->row()}});
    if (!marked && marked.error().sent != core::Sent::maybe) return false;
    if (!marked) lease_->forfeit();
  }
  flow_.waiters().mark_abandoned(item.offset);
  return true;
}

void Sender::finish(Item& item, Outcome outcome) {
  item.outcome = outcome;
  commit_at_ = Scheduler::kAgain;
}

void Sender::filter(Item& item, const core::Entry& entry) {
  filtered_counter_.add();
  finish(item, Outcome::filtered);
  if (entry.is_payload) for_waiters_.emplace_back(item.offset, core::Reply{.message = "filtered"});
}

void Sender::fail(Item& item, core::Error error, Fault fault, std::chrono::microseconds duration) {
  auto& failures = item.edit_failures();
  failures.attempts += 1;
  failures.counted += fault != Fault::destination;
  const auto entry = item.entry();
  failures.reason = reason_of(fault == Fault::destination ? error : located(error, entry));
  constexpr std::size_t kRetriedAnswerBytes = 1024;  // an outage records many attempts
  const auto answer_bytes = fault == Fault::record ? drivers::wire::kMaxStoredAnswerBytes : kRetriedAnswerBytes;
  // The reason of a dead letter already says all that is known of a rejection without an answer.
  if (fault != Fault::record || error.status != 0 || !error.answer.empty())
    attempts_.push_back({flow_.id(), cursor_, entry.id(), failures.attempts, environment_.scheduler.now() - duration, duration, error.status, failures.reason,
                         error.status == 0 ? drivers::wire::limited_answer(error.answer, answer_bytes) : error.detail});
  const bool exhausted = fault == Fault::maybe_record && retry_.max_attempts > 0 && failures.counted >= retry_.max_attempts;
  // A caller that waits for `stored` gets one attempt and decides about the next.
  if (const bool abandoned = abandon(item, entry, Timestamp::max()); abandoned || exhausted || fault == Fault::record) {
    finish(item, abandoned ? Outcome::discarded : Outcome::dead);
    error.answered = true;
    if (entry.is_payload) for_waiters_.emplace_back(item.offset, std::move(error));
    return;
  }
  failures.retry_at = std::max(environment_.scheduler.now() + retry_delay(failures.attempts, error), held_until_.load());
  commit_at_ = std::min(commit_at_, committed_at_ + kFailureCommitInterval);
  metrics_.retried.add();
}

std::chrono::milliseconds Sender::retry_delay(std::int64_t failures, const core::Error& error) {
  const auto delay = retry_.backoff.delay(failures, static_cast<double>(environment_.scheduler.random() % 1001) / 1000);
  return error.retry_after ? std::max(delay, std::min(*error.retry_after, retry_.backoff.longest)) : delay;
}

void Sender::report_health(const core::Error* error) {
  std::lock_guard lock(mutex_);
  const auto former = std::exchange(failure_, error ? error->message : "");
  if (error) last_error_ = failure_, last_error_at_ = environment_.scheduler.now();
  failure_outlasts_backlog_ = destination_ && destination_->requests;
  if (former == failure_ || !destination_ || destination_->requests) return;
  const auto& name = destination_->identity.display;
  if (error) environment_.log.warning("a destination is down", {{"destination", name}, {"because", error->message}, {"detail", error->detail}});
  else environment_.log.info("a destination has recovered", {{"destination", name}});
}

}  // namespace flexi::pipeline
