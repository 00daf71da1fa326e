// SPDX-License-Identifier: Apache-2.0
#include "pipeline/output_sender.hpp"

namespace flexi::pipeline {

namespace {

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
  Texts texts;
  for (auto& item : items) {
    entries.push_back(item.entry());
    (void)unwrap(entries.back(), texts);  // the run of the steps reports a failure
  }
  FLEXI_TRY(const auto count, check(entries, cursor.window().progress().checkpoint));
  return items.first(count);
}

}  // namespace

/// Gives the inputs of one run of the steps their outcomes.
class OutputSender::StepSink final : public core::Steps::Sink {
 public:
  StepSink(OutputSender& sender, Forwarder& forwarder, std::size_t room)
      : cursor_(sender.cursor_), interrupted_(sender.interrupted_), forwarder_(forwarder), room_(room),
        max_bytes_(cursor_.environment().journal.space().fit_bytes(kMaxDeliveryBytes)) {}

  /// Takes the inputs of the next run from the front of `items`.
  void load(std::span<Item>& items) {
    inputs_.clear();
    items_.clear();
    texts_.clear();
    finished_ = 0;
    const auto limit = std::min(cursor_.destination()->steps->max_inputs(), room_);
    for (; !items.empty() && inputs_.size() < limit; items = items.subspan(1)) {
      auto& item = items.front();
      auto entry = item.entry();
      if (entry.is_control && !inputs_.empty()) break;  // it must follow their outputs
      if (cursor_.withhold(item, entry)) continue;
      if (entry.is_control) {
        forwarder_.add(entry, 0, {.record = entry.record, .schema = entry.schema});
        cursor_.finish(item, Outcome::delivered);
        continue;
      }
      if (const auto unwrapped = unwrap(entry, texts_); !unwrapped) {
        cursor_.fail(item, unwrapped.error(), Fault::record);
        continue;
      }
      inputs_.push_back(entry);
      items_.push_back(&item);
    }
  }

  std::span<const core::Entry> inputs() const { return inputs_; }
  bool takes_more() const { return finished_ == inputs_.size() && has_room(); }

  bool finish(const core::Entry& input, std::span<const core::Steps::Output> outputs) override {
    auto& item = *items_[finished_++];
    cursor_.committer().count_attempt(item);
    for (std::size_t i = 0; i < outputs.size(); ++i) forwarder_.add(input, i, outputs[i]);
    if (outputs.empty()) cursor_.filter(item, input);
    else cursor_.finish(item, Outcome::delivered);
    return has_room();
  }

  void reject(const core::Entry&, core::Error error) override {
    cursor_.fail(*items_[finished_++], std::move(error), Fault::record);
  }

  bool stopping() const override { return interrupted_ || !cursor_.may_send(); }

 private:
  bool has_room() const { return forwarder_.size() < room_ && forwarder_.bytes() < max_bytes_; }

  CursorState& cursor_;
  const std::atomic<bool>& interrupted_;
  Forwarder& forwarder_;
  const std::size_t room_, max_bytes_;
  std::vector<core::Entry> inputs_;
  std::vector<Item*> items_;
  Texts texts_;
  std::size_t finished_ = 0;
};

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
  if (items.front().outcome != Outcome::pending) cursor_.retries().report_progress();
  if (result) cursor_.report_health(nullptr);
  else if (result.error().kind != core::ErrorKind::cancelled) cursor_.back_off(result.error());
  cursor_.disarm();
  return Scheduler::kAgain;
}

core::Result<void> OutputSender::run_steps(std::span<Item> items, Forwarder& forwarder, std::size_t room) {
  FLEXI_TRY(items, check_inputs(cursor_, items));
  auto& steps = *cursor_.destination()->steps;
  for (StepSink sink(*this, forwarder, room); !items.empty() && sink.takes_more();) {
    sink.load(items);
    FLEXI_TRY(sink.inputs().empty() ? core::ok() : steps.run(sink.inputs(), sink));
  }
  steps.report_warnings();
  return core::ok();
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
