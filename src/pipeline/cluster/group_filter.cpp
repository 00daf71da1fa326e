// SPDX-License-Identifier: Apache-2.0
#include "pipeline/cluster/group_filter.hpp"

#include "core/source.hpp"

namespace flexi::pipeline {

core::Result<void> GroupFilter::refresh(core::SharedJournal& journal) {
  const auto first_serial = [](std::size_t slot) {
    return static_cast<std::int64_t>(slot) << core::SeenRow::kSlotShift;
  };
  const auto track_up_to = [&](std::size_t last) {
    for (auto slot = next_serials_.size(); slot <= last; ++slot)
      next_serials_.push_back(first_serial(slot == slot_ ? slot + 1 : slot));
  };
  const bool afresh = ids_.size() >= limit_;
  if (afresh) {
    ids_.clear();
    next_serials_.clear();
    limit_ = 0;
  }
  track_up_to(slot_);
  FLEXI_TRY(const auto rows, journal.load_seen_from(source_, next_serials_));
  for (const auto& row : rows) {
    const auto slot = static_cast<std::size_t>(row.serial >> core::SeenRow::kSlotShift);
    track_up_to(slot);
    next_serials_[slot] = row.serial + 1;
    ids_.insert(row.ids.begin(), row.ids.end());
  }
  if (afresh) limit_ = 2 * ids_.size() + 4 * core::Intake::kMaxUnacknowledged;
  return core::ok();
}

std::shared_ptr<const core::Batch> GroupFilter::without_redeliveries(const core::Batch& batch) const {
  std::shared_ptr<core::Batch> rest;
  for (std::size_t i = 0; !ids_.empty() && i < batch.size(); ++i) {
    const auto entry = batch[i];
    if (!entry.text_id.empty() || !ids_.contains(entry.position_id)) {
      if (rest) rest->add(batch[i]);
    } else if (!rest) {
      rest = std::make_shared<core::Batch>();
      for (std::size_t earlier = 0; earlier < i; ++earlier) rest->add(batch[earlier]);
    }
  }
  return rest;
}

}  // namespace flexi::pipeline
