// SPDX-License-Identifier: Apache-2.0
#include "pipeline/delivery/cursor_state.hpp"

#include <algorithm>

#include "core/step_errors.hpp"
#include "drivers/wire/service_answer.hpp"
#include "pipeline/admin/disk_reserve.hpp"
#include "pipeline/intake/kept_origin.hpp"
#include "runtime/async/completion.hpp"

namespace flexi::pipeline {

using core::Result;
using core::Timestamp;

namespace {

core::Error naming_suspect(core::Error error, const std::vector<Window::Item>& items) {
  if (error.code != core::kMessageSuspected && error.code != core::kMessageIsolated) return error;
  const auto oldest = std::ranges::find(items, Outcome::pending, &Window::Item::outcome);
  if (oldest == items.end()) return error;
  const auto entry = oldest->entry();
  error.message.insert(0, "message " + entry.id() + ": ");
  return located(std::move(error), entry);
}

}  // namespace

CursorState::CursorState(Flow& flow, FlowMetrics& metrics, core::RowId cursor, std::string writer,
                         std::shared_ptr<Lease> lease)
    : flow_(flow), environment_(flow.environment()), metrics_(metrics), cursor_(cursor), writer_(std::move(writer)),
      lease_(std::move(lease)), window_(flow, cursor),
      guard_(window_.progress().crash, environment_.limits.delivery_limit) {}

bool CursorState::adopt(std::optional<DestinationSpec> destination) {
  const auto former = std::exchange(destination_, std::move(destination));
  action_ = flow_.row().first_action;
  if (destination_) retries_.set_policy(destination_->retry);
  if (destination_ && !destination_->steps)
    committer_.time_deliveries(delivery_histogram(flow_, destination_->identity.display));
  if (destination_ && (destination_->shape || destination_->steps)) filtered_counter_ = filtered_counter(flow_);
  if (former && destination_ && former->ordered == destination_->ordered &&
      former->requests == destination_->requests && former->steps == destination_->steps)
    return false;
  set_max_age({});
  retries_.report_progress();
  flow_.waiters().set_outage({});
  if (destination_) end_back_off();
  // New settings are no progress, so the failure stays with its backlog.
  if (former && flow_.cursor(cursor_).counts.pending == 0) health_.set_failure({});
  return true;
}

void CursorState::report_health(const core::Error* error) {
  health_.report(destination_, error);
  const bool was_failing = std::exchange(is_failing_, error != nullptr);
  if (is_failing_ != was_failing) flow_.set_failing(cursor_, is_failing_);
}

Timestamp CursorState::report_journal_failure(const core::Error& error) {
  health_.set_failure(error.message);
  return committer_.back_off(error);
}

void CursorState::describe(DestinationStatus& status) const {
  status.delivered = committer_.delivered() + (status.is_steps ? flow_.early_deliveries() : 0);
  status.control_events = control_events_;
  if (status.parked) return;
  status.max_age = max_age_;
  if (status.counts.pending > 0) status.oldest = oldest_;
  if (const auto until = retries_.held_until(); until > now()) status.held_until = until;
  health_.describe(status);
}

void CursorState::end_back_off() {
  retries_.end_back_off();
  retries_.end_hold();
  for (auto& item : window_.items())
    if (item.failures) item.failures->retry_at = {};
}

Result<void> CursorState::fill_window(std::size_t max_records, std::size_t max_bytes, Window::Storage storage) {
  if (storage != Window::Storage::copied) {
    // One commit may turn the whole window into outputs or dead letters.
    const auto space = environment_.journal.space();
    max_records = space.fit_rows(max_records, DiskReserve::kDeadLetterBytes);
    max_bytes = space.fit_bytes(max_bytes);
  }
  FLEXI_TRY(window_.fill(max_records, max_bytes, storage));
  if (window_.items().empty()) {
    oldest_ = Timestamp{};
    retries_.end_back_off();
    flow_.waiters().set_outage({});
  } else {
    const auto& oldest = window_.items().front();
    // After a restart, the next attempt may be an hour away.
    if (oldest_.exchange(oldest.row->appended_at) == Timestamp{} && oldest.failures &&
        oldest.outcome == Outcome::pending)
      health_.restore_failure(oldest.failures->reason);
  }
  return core::ok();
}

Result<void> CursorState::arm(std::size_t records, core::Offset last) {
  if (!guard_.arm(records, last)) return core::ok();
  committer_.commit_soon();
  return committer_.commit();
}

void CursorState::disarm() {
  if (guard_.disarm()) committer_.commit_soon();
}

core::Diagnostics CursorState::diagnostics() const {
  return core::Diagnostics(environment_.diagnostics, flow_.row().action, destination()->identity.display);
}

void CursorState::check_origin(const core::Entry& entry, DestinationSpec& destination) const {
  auto& names = destination.origin_names;
  for (std::size_t i = 0; i < names.size();) {
    if (is_origin_kept(entry.origin, names[i])) {
      ++i;
      continue;
    }
    const auto name = names[i];
    std::erase(names, name);
    diagnostics().report("origin-not-kept"_code,
                         "origin('" + name + "') is null for messages that arrived before an expression named it",
                         "to get it, read their source again");
  }
}

bool CursorState::withhold(Item& item, const core::Entry& entry) {
  if (destination_ && !destination_->origin_names.empty()) check_origin(entry, *destination_);
  if (guard_.is_culprit(item.offset)) {
    auto& failures = item.edit_failures();
    failures.reason =
        "internal: the process died " + std::to_string(guard_.crashes()) + " times while it handled this message";
    failures.counted += static_cast<std::int64_t>(guard_.crashes());
    guard_.acquit_all();
    finish(item, Outcome::dead);
    return true;
  }
  if (entry.expires_at == Timestamp{} || !abandon(item, entry, now())) return false;
  finish(item, Outcome::expired);
  committer_.answer(item.offset, runtime::cancelled_error(core::Sent::maybe));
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
  if (std::ranges::any_of(keys.value(), [time](auto& key) {
        return key.expires_at == Timestamp{} || key.expires_at > time;
      }))
    return false;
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
  committer_.commit_soon();
}

void CursorState::filter(Item& item, const core::Entry& entry) {
  if (!entry.is_control) filtered_counter_.add();  // only a destination with `when` or steps has the counter
  finish(item, Outcome::filtered);
  if (entry.is_payload) committer_.answer(item.offset, core::Reply{.message = "filtered"});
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
  const bool is_recorded = fault == Fault::record ? error.status != 0 || !error.answer.empty()
                                                  : DiskReserve(environment_.journal).allows_history();
  if (is_recorded)
    committer_.add_failed_attempt({.flow = flow_.id(),
                                   .cursor = cursor_,
                                   .id = entry.id(),
                                   .number = failures.attempts,
                                   .at = now() - duration,
                                   .duration = duration,
                                   .status = error.status,
                                   .reason = failures.reason,
                                   .body = error.status == 0 ? drivers::wire::limited_answer(error.answer, answer_bytes)
                                                             : error.detail});
  const bool exhausted = fault == Fault::maybe_record && retries_.is_exhausted(failures.counted);
  // A caller that waits for `stored` gets one attempt and decides about the next.
  if (const bool abandoned = abandon(item, entry, Timestamp::max()); abandoned || exhausted || fault == Fault::record) {
    finish(item, abandoned ? Outcome::discarded : Outcome::dead);
    error.answered = true;
    if (entry.is_payload) committer_.answer(item.offset, std::move(error));
    return;
  }
  failures.retry_at = retries_.next_attempt(failures.attempts, error);
  committer_.commit_later();
  metrics_.retried.add();
}

void CursorState::back_off(core::Error error) {
  const auto fault = error.sent == core::Sent::maybe ? Fault::maybe_record : Fault::destination;
  const auto named = naming_suspect(error, window_.items());
  report_health(&named);
  // A refused login is not the caller's login.
  if (error.kind != core::ErrorKind::deadline_exceeded) error.kind = core::ErrorKind::unavailable;
  const bool has_waiters = lease_ || flow_.waiters().size() > 0;
  bool is_oldest = true;
  for (auto& item : window_.items()) {
    if (item.outcome != Outcome::pending) continue;
    if (std::exchange(is_oldest, false)) fail(item, error, fault);
    else if (!has_waiters) break;
    else if (item.stored_entry().expires_at != Timestamp{}) fail(item, error, Fault::destination);
  }
  retries_.back_off(error);

  auto refusal = core::unavailable(error.message);
  refusal.answered = true;
  refusal.retry_after = std::chrono::seconds(1);
  const bool has_backlog = std::any_of(window_.items().begin(), window_.items().end(), [](auto& item) {
    return item.outcome == Outcome::pending;
  });
  flow_.waiters().set_outage(has_backlog ? std::optional(std::move(refusal)) : std::nullopt);
}

}  // namespace flexi::pipeline
