// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/loss_account.hpp"

#include <algorithm>
#include <utility>

#include "core/timestamp.hpp"

namespace flexi::pipeline {

namespace {

constexpr std::size_t kReasonBytesPerId = 16;

}  // namespace

Losses Losses::decode(const core::SeenRow& row) {
  if (row.ids.empty()) return {};
  Losses losses{.count = row.ids.front().position,
                .last_at = core::from_unix_micros(static_cast<std::int64_t>(row.ids.front().checksum))};
  for (std::size_t i = 1; i < row.ids.size(); ++i)
    for (auto half : {row.ids[i].position, row.ids[i].checksum})
      for (; half != 0; half >>= 8) losses.last_reason.push_back(static_cast<char>(half));
  return losses;
}

std::vector<core::PositionId> Losses::encode() const {
  std::vector<core::PositionId> ids{{count, static_cast<std::uint64_t>(core::to_unix_micros(last_at))}};
  for (std::size_t i = 0; i < last_reason.size(); ++i) {
    if (i % kReasonBytesPerId == 0) ids.emplace_back();
    auto& half = i % kReasonBytesPerId < 8 ? ids.back().position : ids.back().checksum;
    half |= std::uint64_t{static_cast<unsigned char>(last_reason[i])} << (i % 8 * 8);
  }
  return ids;
}

core::Result<std::vector<core::SeenRow>> load_loss_rows(core::Journal& journal, core::RowId source) {
  return journal.load_seen(-source);
}

core::Result<void> LossAccount::load(core::Journal& journal) {
  FLEXI_TRY(const auto rows, load_loss_rows(journal, source_));
  for (const auto& row : rows) {
    if (reader_of_loss_row(row) != reader_) continue;
    losses_ = Losses::decode(row);
    serial_ = row.serial;
  }
  return core::ok();
}

void LossAccount::add(std::uint64_t count, std::string_view reason, core::Timestamp now) {
  losses_.count += std::max<std::uint64_t>(count, 1);
  losses_.last_at = core::from_unix_micros(core::to_unix_micros(now));
  losses_.last_reason = reason;
  has_changed_ = true;
}

void LossAccount::take_changes(std::vector<core::SeenRow>& rows) {
  if (!std::exchange(has_changed_, false)) return;
  rows.push_back({.source = -source_, .serial = serial_});
  ++serial_;
  rows.push_back({.source = -source_, .serial = serial_, .ids = losses_.encode()});
}

}  // namespace flexi::pipeline
