// SPDX-License-Identifier: Apache-2.0
#include "pipeline/cursor_state.hpp"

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

}  // namespace

CursorState::CursorState(Flow& flow, FlowMetrics& metrics, core::RowId cursor, std::string writer, std::shared_ptr<Lease> lease)
    : flow_(flow), environment_(flow.environment()), metrics_(metrics), cursor_(cursor), writer_(std::move(writer)), lease_(std::move(lease)),
      window_(flow, cursor), guard_(window_.progress().crash, environment_.limits.delivery_limit) {}

bool CursorState::adopt(std::optional<DestinationSpec> destination) {
  const auto former = std::exchange(destination_, std::move(destination));
  const auto flow = flow_.row();
  action_ = flow.first_action;
  if (destination_) retry_ = destination_->retry;
  if (destination_ && (destination_->shape || destination_->steps))
    filtered_counter_ = environment_.metrics.counter("flexi_filtered_total", "Messages that an action's `when` left out", {{"action", flow.action}});
  if (former && destination_ && former->ordered == destination_->ordered && former->requests == destination_->requests && former->steps == destination_->steps)
    return false;
  destination_failures_ = 0;
  flow_.waiters().set_outage({});
  if (destination_) end_back_off();
  std::lock_guard lock(mutex_);
  failure_.clear();
  return true;
}

Timestamp CursorState::report_journal_failure(const core::Error& error) {
  environment_.log.write(journal_failures_ == 0 ? runtime::LogLevel::warning : runtime::LogLevel::debug, "delivery progress cannot be saved",
                         {{"action", flow_.cursor(cursor_).identity.label}, {"because", error.message}, {"detail", error.detail}});
  std::lock_guard lock(mutex_);
  failure_ = error.message;
  return now() + kJournalBackoff.delay(++journal_failures_);
}

void CursorState::describe(DestinationStatus& status) const {
  // A webhook that rejects everything has no backlog. Once no more messages come, its failure says less and less about the present.
  constexpr std::chrono::hours kFailureHolds{1};
  status.delivered = delivered_;
  status.control_events = control_events_;
  if (status.parked) return;
  const auto now = environment_.scheduler.now();
  if (status.counts.pending > 0) status.oldest = oldest_;
  if (const Timestamp until = held_until_; until > now) status.held_until = until;
  std::lock_guard lock(mutex_);
  status.last_error = last_error_;
  status.last_error_at = last_error_at_;
  if (status.counts.pending > 0 || (failure_outlasts_backlog_ && now < last_error_at_ + kFailureHolds)) status.failure = failure_;
}

void CursorState::end_back_off() {
  retry_at_ = held_until_ = Timestamp{};
  for (auto& item : window_.items())
    if (item.failures) item.failures->retry_at = {};
}

Result<void> CursorState::commit() {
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
  attempts_.clear();
  pause_.clear();
  metrics_.count(transaction, flow_);
  delivered_ += static_cast<std::uint64_t>(transaction.change(cursor_).added.delivered);
  redelivered_ = journal_failures_ = 0;
  committed_at_ = environment_.scheduler.now();
  commit_at_ = Timestamp::max();
  for (const auto& [offset, result] : std::exchange(for_waiters_, {})) flow_.waiters().answer(offset, result);
  return core::ok();
}

Result<void> CursorState::fill_window(std::size_t max_records, std::size_t max_bytes, Window::Storage storage) {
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

Result<void> CursorState::arm(std::size_t records, core::Offset last) {
  if (!guard_.arm(records, last)) return core::ok();
  commit_soon();
  return commit();
}

void CursorState::disarm() {
  if (guard_.disarm()) commit_soon();
}

void CursorState::pause(std::string reason) {
  pause_ = std::move(reason);
  commit_soon();
}

bool CursorState::withhold(Item& item, const core::Entry& entry) {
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

bool CursorState::abandon(const Item& item, const core::Entry& entry, Timestamp time) {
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

void CursorState::finish(Item& item, Outcome outcome) {
  item.outcome = outcome;
  commit_soon();
}

void CursorState::filter(Item& item, const core::Entry& entry) {
  if (!entry.is_control) filtered_counter_.add();  // only a destination with `when` or steps has the counter
  finish(item, Outcome::filtered);
  if (entry.is_payload) for_waiters_.emplace_back(item.offset, core::Reply{.message = "filtered"});
}

void CursorState::fail(Item& item, core::Error error, Fault fault, std::chrono::microseconds duration) {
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

void CursorState::back_off(core::Error error) {
  const auto fault = error.sent == core::Sent::maybe ? Fault::maybe_record : Fault::destination;
  if (error.kind != core::ErrorKind::deadline_exceeded) error.kind = core::ErrorKind::unavailable;  // a refused login is not the caller's login
  report_health(&error);
  const bool has_waiters = lease_ || flow_.waiters().size() > 0;
  bool is_oldest = true;
  for (auto& item : window_.items()) {
    if (item.outcome != Outcome::pending) continue;
    if (std::exchange(is_oldest, false)) fail(item, error, fault);
    else if (!has_waiters) break;
    else if (item.entry().expires_at != Timestamp{}) fail(item, error, Fault::destination);
  }
  retry_at_ = environment_.scheduler.now() + retry_delay(++destination_failures_, error);

  auto refusal = core::unavailable(error.message);
  refusal.answered = true;
  refusal.retry_after = std::chrono::seconds(1);
  const bool has_backlog = std::any_of(window_.items().begin(), window_.items().end(), [](auto& item) { return item.outcome == Outcome::pending; });
  flow_.waiters().set_outage(has_backlog ? std::optional(std::move(refusal)) : std::nullopt);
}

std::chrono::milliseconds CursorState::retry_delay(std::int64_t failures, const core::Error& error) {
  const auto delay = retry_.backoff.delay(failures, static_cast<double>(environment_.scheduler.random() % 1001) / 1000);
  return error.retry_after ? std::max(delay, std::min(*error.retry_after, retry_.backoff.longest)) : delay;
}

void CursorState::report_health(const core::Error* error) {
  std::lock_guard lock(mutex_);
  const auto former = std::exchange(failure_, error ? error->message : "");
  if (error) {
    last_error_ = failure_;
    last_error_at_ = now();
  }
  failure_outlasts_backlog_ = destination_ && destination_->requests;
  if (former == failure_ || !destination_ || destination_->requests) return;
  const auto& name = destination_->identity.display;
  if (error && destination_->on_failure) destination_->on_failure(*error);
  else if (error) environment_.log.warning("a destination is down", {{"destination", name}, {"because", error->message}, {"detail", error->detail}});
  else environment_.log.info("a destination has recovered", {{"destination", name}});
}

}  // namespace flexi::pipeline
