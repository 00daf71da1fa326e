// SPDX-License-Identifier: Apache-2.0
// The part of Sender that runs an action's steps, or passes its records to another action.

#include "pipeline/sender.hpp"

namespace flexi::pipeline {

/// Gives the inputs of one run of the steps their outcomes.
class Sender::StepSink final : public core::Steps::Sink {
 public:
  StepSink(Sender& sender, std::size_t room) : sender_(sender), room_(room) {}

  /// Takes the inputs of the next run from the front of `items`.
  void load(std::span<Item>& items) {
    inputs_.clear();
    items_.clear();
    texts_.clear();
    finished_ = 0;
    const auto limit = std::min(sender_.destination_->steps->max_inputs(), room_);
    for (; !items.empty() && inputs_.size() < limit; items = items.subspan(1)) {
      auto& item = items.front();
      auto entry = item.entry();
      if (sender_.withhold(item, entry)) continue;
      if (const auto unwrapped = unwrap(entry, texts_); !unwrapped) {
        sender_.fail(item, unwrapped.error(), Fault::record);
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
    if (item.failures) ++sender_.redelivered_;
    for (std::size_t i = 0; i < outputs.size(); ++i) sender_.forwarder_->add(input, i, outputs[i]);
    if (outputs.empty()) sender_.filter(item, input);
    else sender_.finish(item, Outcome::delivered);
    return has_room();
  }

  void reject(const core::Entry&, core::Error error) override { sender_.fail(*items_[finished_++], std::move(error), Fault::record); }

  bool stopping() const override {
    std::lock_guard lock(sender_.mutex_);
    return sender_.destination_changed_ || !sender_.may_send();
  }

 private:
  bool has_room() const { return sender_.forwarder_->size() < room_ && sender_.forwarder_->bytes() < kMaxDeliveryBytes; }

  Sender& sender_;
  const std::size_t room_;
  std::vector<core::Entry> inputs_;
  std::vector<Item*> items_;
  Texts texts_;
  std::size_t finished_ = 0;
};

core::Result<core::Timestamp> Sender::send_outputs() {
  constexpr std::chrono::milliseconds kQuotaCheckInterval{50};
  if (in_flight_ > 0) return Scheduler::kWhenWoken;  // to the webhook that this destination replaces
  const auto& steps = destination_->steps;
  const auto limit = std::min(steps && steps->has_side_effects() ? steps->max_inputs() : kMaxBatchRecords, guard_.max_records());
  FLEXI_TRY(fill_window(limit, kMaxCachedBytesWithSteps / 4, Window::Storage::shared));
  if (window_.items().empty()) return Scheduler::kWhenWoken;
  const auto now = environment_.scheduler.now();
  if (now < retry_at_) return retry_at_;
  const auto quota = destination_->into->quota();
  const auto room = steps ? flow_.output_room() : quota.full ? 0 : environment_.limits.max_messages - quota.messages;
  if (room <= 0) return now + kQuotaCheckInterval;

  const auto count = std::min({limit, window_.items().size(), steps ? limit : static_cast<std::size_t>(room)});
  FLEXI_TRY(arm(count, window_.items()[count - 1].offset));
  const auto items = std::span(window_.items()).first(count);
  forwarder_.emplace(*destination_, action_);
  if (!steps) pass_to_action(items);
  const auto result = steps ? run_steps(items, room) : core::ok();
  if (items.front().outcome != Outcome::pending) destination_failures_ = 0;
  if (result) report_health(nullptr);
  else if (result.error().kind != core::ErrorKind::cancelled) back_off(result.error());
  if (guard_.disarm()) commit_at_ = Scheduler::kAgain;
  return Scheduler::kAgain;
}

core::Result<void> Sender::run_steps(std::span<Item> items, std::size_t room) {
  auto& steps = *destination_->steps;
  for (StepSink sink(*this, room); !items.empty() && sink.takes_more();) {
    sink.load(items);
    FLEXI_TRY(steps.run(sink.inputs(), sink));
  }
  steps.report_warnings();
  return core::ok();
}

void Sender::pass_to_action(std::span<Item> items) {
  for (auto& item : items) {
    const auto entry = item.entry();
    if (withhold(item, entry)) continue;
    outgoing_.reset(action_, *destination_, 1);
    if (const auto added = outgoing_.add(entry, item.offset); !added) {
      fail(item, added.error(), Fault::record);
    } else if (added.value() == OutgoingBatch::Added::filtered) {
      filter(item, entry);
    } else {
      forwarder_->add(entry, 0, {.record = outgoing_.records().front().record, .is_csv_row = entry.is_csv_row});
      finish(item, Outcome::delivered);
      if (entry.is_payload) for_waiters_.emplace_back(item.offset, core::Reply{.message = "delivered"});
    }
  }
}

}  // namespace flexi::pipeline
