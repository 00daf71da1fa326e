// SPDX-License-Identifier: Apache-2.0
#include "pipeline/steps/output_sender.hpp"

#include <algorithm>
#include <deque>
#include <utility>

#include "pipeline/admin/disk_reserve.hpp"
#include "pipeline/delivery/outgoing_batch.hpp"
#include "pipeline/steps/step_run.hpp"

namespace flexi::pipeline {

namespace {

constexpr std::size_t kMinRunInputs = 128, kMaxRunInputs = 2048;

/// Unlike new input, these records may use the disk's reserve, because passing them on frees their space.
std::int64_t room_of_chained_action(const Flow& flow) {
  const auto& limits = flow.environment().limits;
  const auto quota = flow.quota();
  if (quota.bytes >= limits.max_bytes || !flow.has_disk_space_for(flow.input_cursors())) return 0;
  return limits.max_messages - quota.messages;
}

/// @return the first items, which may pass the steps now
core::Result<std::span<Window::Item>> check_inputs(CursorState& cursor, std::span<Window::Item> items) {
  const auto& check = cursor.destination()->check_inputs;
  if (!check) return items;
  std::vector<core::Entry> entries;
  std::vector<std::size_t> indexes;  // of their items
  std::deque<drivers::changes::CellRenderer> renderers;
  std::string_view layout;
  Texts texts;
  for (std::size_t i = 0; i < items.size(); ++i) {
    auto entry = items[i].stored_entry();
    if (entry.has_cells && entry.schema.data() == layout.data()) continue;  // it has the same table and columns
    layout = entry.has_cells ? entry.schema : std::string_view();
    if (entry.has_cells) entry = rendered(entry, renderers.emplace_back());
    (void)unwrap(entry, texts);  // the run of the steps reports a failure
    entries.push_back(entry);
    indexes.push_back(i);
  }
  FLEXI_TRY(const auto count, check(entries, cursor.window().progress().checkpoint));
  return count == entries.size() ? items : items.first(indexes[count]);
}

}  // namespace

core::Result<core::Timestamp> OutputSender::send() {
  constexpr std::chrono::milliseconds kQuotaCheckInterval{50};
  const auto& steps = cursor_.destination()->steps;
  const auto limit = std::min(steps && steps->has_side_effects() ? steps->max_inputs() : kMaxBatchRecords,
                              cursor_.guard().max_records());
  FLEXI_TRY(cursor_.fill_window(limit, kMaxCachedBytesWithSteps / 4, Window::Storage::shared));
  if (cursor_.window().items().empty()) return Scheduler::kWhenWoken;
  const auto now = cursor_.now();
  if (now < cursor_.retries().retry_at()) return cursor_.retries().retry_at();
  const auto room = steps ? cursor_.flow().output_room() : room_of_chained_action(*cursor_.destination()->into);
  if (room <= 0) return now + kQuotaCheckInterval;

  const auto count = std::min({limit, cursor_.window().items().size(), steps ? limit : static_cast<std::size_t>(room)});
  FLEXI_TRY(cursor_.arm(count, cursor_.window().items()[count - 1].offset));
  const auto items = std::span(cursor_.window().items()).first(count);
  auto& forwarder = cursor_.committer().start_forwarding(*cursor_.destination(), cursor_.action());
  if (!steps) pass_to_action(items, forwarder);
  const auto result = steps ? run_steps(items, forwarder, room) : core::ok();
  if (steps && result) steps->report_warnings();
  if (items.front().outcome != Outcome::pending) cursor_.retries().report_progress();
  if (result) cursor_.report_health(nullptr);
  else if (result.error().kind != core::ErrorKind::cancelled) cursor_.back_off(result.error());
  cursor_.disarm();
  return Scheduler::kAgain;
}

core::Result<void> OutputSender::run_steps(std::span<Item> items, Forwarder& forwarder, std::size_t room) {
  FLEXI_TRY(items, check_inputs(cursor_, items));
  std::vector<Item*> inputs;
  for (auto& item : items) {
    const bool is_withheld = cursor_.withhold(item, item.stored_entry());
    if (!is_withheld) inputs.push_back(&item);
  }
  const auto max_bytes = cursor_.environment().journal.space().fit_bytes(kMaxDeliveryBytes);
  for (std::span rest(inputs); !rest.empty() && forwarder.size() < room && forwarder.bytes() < max_bytes;) {
    const auto runs = run_in_parallel(rest, room - forwarder.size(), max_bytes);
    for (const auto& run : runs) {
      auto& outputs = run->outputs();
      const bool fits = forwarder.size() + outputs.size() <= room && forwarder.bytes() < 2 * max_bytes;
      if (!fits && run != runs.front()) return core::ok();
      forwarder.take(outputs);
      apply_outcomes(*run, rest);
      if (!run->is_complete()) return run->result();
      rest = rest.subspan(run->outcomes().size());
    }
  }
  return core::ok();
}

OutputSender::Runs OutputSender::run_in_parallel(std::span<Item* const> items, std::size_t max_outputs,
                                                 std::size_t max_bytes) {
  const auto& spec = *cursor_.destination();
  const auto& environment = cursor_.environment();
  const bool may_divide = spec.steps->is_parallel() && DiskReserve(environment.journal).allows_large_commits();
  const auto cores = may_divide ? environment.scheduler.parallelism() : 1;
  const auto share =
      may_divide ? std::clamp((items.size() + cores - 1) / cores, kMinRunInputs, kMaxRunInputs) : items.size();
  const auto entry_of_item = passes_cells(spec) ? &Item::stored_entry : &Item::entry;
  Runs runs;
  while (!items.empty() && runs.size() < cores) {
    const auto part = items.first(std::min(share, items.size()));
    items = items.subspan(part.size());
    StepRun::Inputs inputs{.count = part.size(),
                           .at = [=](std::size_t index) { return std::invoke(entry_of_item, part[index]); },
                           .max_outputs = max_outputs,
                           .max_bytes = max_bytes,
                           .stopping = [this] { return interrupted_ || !cursor_.may_send(); }};
    runs.push_back(std::make_shared<StepRun>(spec, cursor_.action(), std::move(inputs)));
  }
  auto& pool = cursor_.flow().step_pool();
  const auto others = std::span(runs).subspan(1);
  for (const auto& run : others) pool.submit(run, spec.steps);
  runs.front()->execute(*spec.steps);
  for (const auto& run : others) pool.finish(*run, *spec.steps);
  return runs;
}

void OutputSender::apply_outcomes(const StepRun& run, std::span<Item* const> items) {
  for (std::size_t i = 0; i < run.outcomes().size(); ++i) {
    const auto outcome = run.outcomes()[i];
    if (outcome != Outcome::delivered && outcome != Outcome::filtered) continue;
    auto& item = *items[i];
    cursor_.committer().count_attempt(item);
    if (outcome == Outcome::filtered) cursor_.filter(item, {});  // no caller waits for steps
    else cursor_.finish(item, outcome);
  }
  for (const auto& [index, error, attempts] : run.rejections()) {
    // The cursor has counted neither time-outs nor the calls that were made ahead of their turn.
    auto& earlier = items[index]->edit_failures();
    earlier.attempts = std::max(earlier.attempts, attempts - 1);
    earlier.counted = std::max(earlier.counted, attempts - 1);
    cursor_.fail(*items[index], error, Fault::record);
  }
}

void OutputSender::pass_to_action(std::span<Item> items, Forwarder& forwarder) {
  for (auto& item : items) {
    const auto entry = item.entry();
    if (cursor_.withhold(item, entry)) continue;
    outgoing_.reset(cursor_.action(), *cursor_.destination(), 1);
    if (const auto added = outgoing_.add(entry, item.offset); !added) {
      cursor_.fail(item, added.error(), Fault::record);
    } else if (added.value() == OutgoingBatch::Added::filtered) {
      cursor_.filter(item, entry);
    } else {
      const auto& outgoing = outgoing_.records().front();
      forwarder.add(entry, 0, {.record = outgoing.record, .is_csv_row = entry.is_csv_row, .schema = outgoing.schema});
      cursor_.finish(item, Outcome::delivered);
      if (entry.is_payload) cursor_.committer().answer(item.offset, core::Reply{.message = "delivered"});
    }
  }
}

}  // namespace flexi::pipeline
