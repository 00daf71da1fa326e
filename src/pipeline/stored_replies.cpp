// SPDX-License-Identifier: Apache-2.0
#include "pipeline/stored_replies.hpp"

#include "pipeline/progress.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

Result<core::Reply> reply_in(const core::DeliveryRow& delivery, core::Offset wanted) {
  for (core::ByteReader reader(delivery.replies); reader.remaining() > 0;) {
    const auto offset = reader.varint(), kind = reader.varint();
    const auto message = reader.sized(), data = reader.sized(), remarks = reader.sized();
    const auto duplicate = reader.varint(), retry_after = reader.varint();
    if (offset != wanted) continue;
    if (kind == 0) return core::Reply{.message = std::string(message), .data = std::string(data), .duplicate = duplicate != 0, .remarks = std::string(remarks)};
    core::Error error{.kind = static_cast<core::ErrorKind>(kind - 1), .message = std::string(message), .sent = core::Sent::maybe, .answered = true};
    if (retry_after != 0) error.retry_after = std::chrono::milliseconds(retry_after);
    return error;
  }
  // The record's first caller did not wait for it.
  const auto run = OutcomeRuns::at(delivery.outcomes, wanted - delivery.first);
  if (run.outcome == Outcome::delivered || run.outcome == Outcome::filtered)
    return core::Reply{.message = run.outcome == Outcome::filtered ? "filtered" : "delivered", .duplicate = true};
  return core::conflict("this message was not delivered: its receipt says why");
}

}  // namespace

void store_reply(core::Transaction& transaction, core::Offset offset, const Result<core::Reply>& result) {
  const auto delivery = std::partition_point(transaction.deliveries.begin(), transaction.deliveries.end(), [offset](auto& row) { return row.end <= offset; });
  if (delivery == transaction.deliveries.end()) return;
  auto& out = delivery->replies;
  core::append_varint(out, offset);
  core::append_varint(out, result ? 0 : 1 + static_cast<unsigned>(result.error().kind));
  core::append_sized(out, result ? result.value().message : result.error().message);
  core::append_sized(out, result ? result.value().data : "");
  core::append_sized(out, result ? result.value().remarks : "");
  core::append_varint(out, result && result.value().duplicate);
  core::append_varint(out, result ? 0 : result.error().retry_after.value_or(std::chrono::milliseconds()).count());
}

Result<void> answer_finished_waiters(Flow& flow) {
  const auto offsets = flow.waiters().offsets();
  for (const auto& cursor : offsets.empty() ? std::vector<core::CursorRow>() : flow.cursors()) {
    const auto progress = Progress::decode(cursor.progress);
    std::optional<core::DeliveryRow> delivery;
    for (const auto offset : offsets) {
      if (cursor.parked || progress.is_unfinished(offset)) continue;
      if (!delivery || offset >= delivery->end) {
        FLEXI_TRY(delivery, flow.environment().journal.find_delivery(flow.id(), cursor.id, offset));
      }
      if (delivery) flow.waiters().answer(offset, reply_in(*delivery, offset));
    }
  }
  return core::ok();
}

}  // namespace flexi::pipeline
