// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/redelivery_filter.hpp"

#include "core/source.hpp"

namespace flexi::pipeline {

namespace {

constexpr std::size_t kIdsOfThisRun = core::Intake::kMaxUnacknowledged, kIdsOfEarlierRuns = 4 * kIdsOfThisRun;

}  // namespace

RedeliveryFilter::RedeliveryFilter(core::RowId source, std::int64_t slot, std::vector<core::SeenRow> rows)
    : open_{.source = source, .serial = slot << core::SeenRow::kSlotShift} {
  for (auto& row : rows) {
    if (row.serial >> core::SeenRow::kSlotShift != slot) continue;
    for (const auto& id : row.ids) ++occurrences_[id];
    open_.serial = row.serial + 1;
    earlier_ids_ += row.ids.size();
    earlier_runs_.push_back(std::move(row));
  }
}

void RedeliveryFilter::begin_run() {
  forget(std::exchange(open_.ids, {}));
  for (auto& row : std::exchange(this_run_, {})) earlier_runs_.push_back(std::move(row));
  earlier_ids_ += std::exchange(this_run_ids_, 0);
}

bool RedeliveryFilter::add(const core::PositionId& id) {
  open_.ids.push_back(id);  // a redelivery too, since it is again unacknowledged
  return ++occurrences_[id] == 1;
}

std::vector<core::SeenRow> RedeliveryFilter::take_changes() {
  if (open_.ids.empty()) return {};
  std::vector<core::SeenRow> changes{open_};
  this_run_ids_ += open_.ids.size();
  this_run_.push_back(std::exchange(open_, {.source = open_.source, .serial = open_.serial + 1}));
  const auto shrink = [&](std::deque<core::SeenRow>& rows, std::size_t& count, std::size_t least) {
    for (; !rows.empty() && count - rows.front().ids.size() >= least; rows.pop_front()) {
      count -= rows.front().ids.size();
      forget(rows.front().ids);
      changes.push_back({.source = open_.source, .serial = rows.front().serial});
    }
  };
  shrink(this_run_, this_run_ids_, kIdsOfThisRun);
  shrink(earlier_runs_, earlier_ids_, kIdsOfEarlierRuns);
  return changes;
}

void RedeliveryFilter::forget(const std::vector<core::PositionId>& ids) {
  for (const auto& id : ids)
    if (const auto found = occurrences_.find(id); --found->second == 0) occurrences_.erase(found);
}

}  // namespace flexi::pipeline
