// SPDX-License-Identifier: Apache-2.0
// The part of Pipeline that lists, replays and discards dead letters. A replay appends the record again, for its
// destination only.
#include <charconv>
#include <set>

#include "core/timestamp.hpp"
#include "pipeline/ids.hpp"
#include "pipeline/pipeline_impl.hpp"
#include "runtime/page_budget.hpp"

namespace flexi::pipeline {

using core::HeldRow;
using core::Result;
using Fate = core::DeadLetterSweep::Fate;

namespace {

constexpr std::size_t kSweepStep = 1024;

bool is_of_action(std::string_view label, std::string_view action) { return core::is_selected(action, {}, label, {}); }

/// "<time>.<serial>" of the previous page's last letter.
Result<std::pair<core::Timestamp, core::RowId>> parse_page_cursor(std::string_view text) {
  constexpr std::int64_t kLatest = std::numeric_limits<std::int64_t>::max() / 1000;
  std::int64_t micros = 0, serial = 0;
  const char* const end = text.data() + text.size();
  const auto time = std::from_chars(text.data(), end, micros);
  if (time.ec == std::errc() && time.ptr != end && *time.ptr == '.' && micros >= 0 && micros < kLatest)
    if (const auto rest = std::from_chars(time.ptr + 1, end, serial); rest.ec == std::errc() && rest.ptr == end)
      return std::pair(core::from_unix_micros(micros), serial);
  return core::invalid_argument("cursor must be the `next` of an earlier page");
}

/// @param payload replaces that of the replayed letters
Result<void> end_letters(Flow& flow, std::span<const HeldRow> letters, Fate fate,
                         const std::optional<std::string>& payload = {}) {
  const auto writes = flow.lock_writes();
  FLEXI_TRY(const auto lock, flow.lock_journal());
  core::Transaction transaction;
  Appender appender(flow, transaction);
  for (const auto& row : letters) {
    release(transaction, row);
    if (fate == Fate::discard) {
      hold(transaction,
           {.flow = row.flow,
            .cursor = row.cursor,
            .id = row.id,
            .state = HeldRow::State::discarded,
            .at = appender.now(),
            .attempts = row.attempts,
            .reason = "discarded by an operator; it had failed: " + row.reason});
      continue;
    }
    auto entry = core::Entry::decode(row.entry);
    entry.is_copy |= row.attempts > 0;  // without any, it was set aside before it was appended
    std::optional<std::uint64_t> digest;
    if (payload) {
      entry.record = {.value = *payload};
      entry.defect = {};
      entry.is_payload = true;
      digest = payload_digest(core::Json{*payload, true});
    }
    FLEXI_TRY(appender.add_again(entry, row.cursor, digest));
  }
  appender.finish();
  return flow.commit(transaction);
}

}  // namespace

Result<core::DeadLetter> Pipeline::Impl::letter_of(const HeldRow& row) const {
  FLEXI_TRY(auto id, core::MessageId::parse(row.id));
  const auto entry = core::Entry::decode(row.entry);
  return core::DeadLetter{.id = std::move(id),
                          .action = flow(row.flow).cursor(row.cursor).identity.label,
                          .payload = payload_of(entry).text,
                          .reason = row.reason,
                          .attempts = static_cast<unsigned>(row.attempts),
                          .accepted_at = entry.accepted_at,
                          .dead_at = row.at};
}

Result<HeldRow> Pipeline::Impl::find_dead_letter(const core::DeadLetterKey& key) const {
  FLEXI_TRY(const auto rows, environment.journal.find_held(key.id.str()));
  std::set<std::string> labels;
  const HeldRow* found = nullptr;
  for (const auto& row : rows) {
    const auto label = flow(row.flow).cursor(row.cursor).identity.label;
    if (row.state == HeldRow::State::dead && is_of_action(label, key.action)) {
      labels.insert(label);
      found = &row;
    }
  }
  if (!found) return core::not_found("no dead letter with this id");
  if (labels.size() > 1) return core::ambiguous_dead_letter(labels);
  return *found;
}

Result<core::DeadLetterPage> Pipeline::list_dead_letters(unsigned limit, const std::string& cursor) {
  core::Journal::HeldQuery query{.newest_first = true};
  if (!cursor.empty()) {
    FLEXI_TRY(query.before, parse_page_cursor(cursor));
  }
  core::DeadLetterPage page;
  for (runtime::PageBudget budget;;) {
    query.limit = limit + 1 - page.letters.size();
    FLEXI_TRY(const auto rows, impl_->environment.journal.list_held(query));
    if (rows.empty()) return page;
    for (const auto& row : rows) {
      FLEXI_TRY(auto letter, impl_->letter_of(row));
      if (page.letters.size() == limit || !budget.take({letter.payload, letter.reason})) {
        page.next =
            std::to_string(core::to_unix_micros(query.before.first)) + "." + std::to_string(query.before.second);
        return page;
      }
      page.letters.push_back(std::move(letter));
      query.before = {row.at, row.serial};
    }
  }
}

Result<core::DeadLetter> Pipeline::get_dead_letter(const core::DeadLetterKey& key) {
  FLEXI_TRY(const auto row, impl_->find_dead_letter(key));
  FLEXI_TRY(auto letter, impl_->letter_of(row));
  FLEXI_TRY(const auto attempts, impl_->environment.journal.find_attempts(row.id));
  for (const auto& attempt : attempts)
    if (attempt.cursor == row.cursor && attempt.status == 0 && attempt.reason == row.reason)
      letter.answer = attempt.body;
  return letter;
}

Result<void> Pipeline::replay(const core::DeadLetterKey& key, const std::optional<std::string>& payload) {
  std::lock_guard lock(impl_->administration);
  FLEXI_TRY(const auto row, impl_->find_dead_letter(key));
  auto& flow = impl_->flow(row.flow);
  const auto growth = payload ? std::ssize(*payload) - std::ssize(row.entry) : 0;
  if (growth > 0 && flow.quota().bytes + growth > impl_->environment.limits.max_bytes)
    return core::overloaded("the queue is full");
  return end_letters(flow, {&row, 1}, Fate::replay, payload);
}

Result<void> Pipeline::discard(const core::DeadLetterKey& key) {
  std::lock_guard lock(impl_->administration);
  FLEXI_TRY(const auto row, impl_->find_dead_letter(key));
  return end_letters(impl_->flow(row.flow), {&row, 1}, Fate::discard);
}

Result<core::DeadLettersSwept> Pipeline::sweep(const core::DeadLetterSweep& what, const core::CallContext& context) {
  const auto budget = context.limited_to(context.remaining() / 2);  // the rest is for the last step and the answer
  std::lock_guard lock(impl_->administration);
  core::DeadLettersSwept swept;
  for (const auto& cursor : impl_->all_cursors()) {
    core::Journal::HeldQuery query{.cursor = cursor.id,
                                   .before = {what.before, std::numeric_limits<core::RowId>::max()},
                                   .limit = kSweepStep};
    while (is_of_action(cursor.identity.label, what.action)) {
      FLEXI_TRY(auto rows, impl_->environment.journal.list_held(query));
      if (rows.empty()) break;
      query.after = {rows.back().at, rows.back().serial};
      std::erase_if(rows, [&what](auto& row) { return !core::is_selected({}, what.reason, {}, row.reason); });
      if (rows.empty()) continue;
      if (swept.letters > 0 && budget.expired()) {
        swept.more = true;
        return swept;
      }
      FLEXI_TRY(end_letters(impl_->flow(cursor.flow), rows, what.fate));
      swept.letters += rows.size();
    }
  }
  return swept;
}

}  // namespace flexi::pipeline
