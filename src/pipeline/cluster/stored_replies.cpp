// SPDX-License-Identifier: Apache-2.0
#include "pipeline/cluster/stored_replies.hpp"

#include "pipeline/progress.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

struct StoredReply {
  std::uint64_t offset = 0, kind = 0;
  std::string_view message{}, data{}, remarks{};
  std::uint64_t duplicate = 0, retry_after_ms = 0;

  static StoredReply read(core::ByteReader& reader) {
    return {.offset = reader.varint(),
            .kind = reader.varint(),
            .message = reader.sized(),
            .data = reader.sized(),
            .remarks = reader.sized(),
            .duplicate = reader.varint(),
            .retry_after_ms = reader.varint()};
  }

  void append_to(std::string& out) const {
    for (const auto number : {offset, kind}) core::append_varint(out, number);
    for (const auto text : {message, data, remarks}) core::append_sized(out, text);
    for (const auto number : {duplicate, retry_after_ms}) core::append_varint(out, number);
  }
};

Result<core::Reply> reply_in(const core::DeliveryRow& delivery, core::Offset wanted) {
  for (core::ByteReader reader(delivery.replies); reader.remaining() > 0;) {
    const auto stored = StoredReply::read(reader);
    if (stored.offset != wanted) continue;
    const auto next = reader.remaining() > 0 ? StoredReply::read(reader) : StoredReply();
    const std::string message(stored.message), rest(next.offset == wanted ? next.data : "");
    if (stored.kind == 0)
      return core::Reply{.message = message,
                         .data = std::string(stored.data),
                         .duplicate = stored.duplicate != 0,
                         .remarks = std::string(stored.remarks),
                         .extra = rest};
    core::Error error{.kind = static_cast<core::ErrorKind>(stored.kind - 1),
                      .message = message,
                      .sent = core::Sent::maybe,
                      .answered = true,
                      .answer = rest};
    if (stored.retry_after_ms != 0) error.retry_after = std::chrono::milliseconds(stored.retry_after_ms);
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
  const auto delivery = std::partition_point(transaction.deliveries.begin(), transaction.deliveries.end(),
                                             [offset](auto& row) { return row.end <= offset; });
  if (delivery == transaction.deliveries.end()) return;
  auto& out = delivery->replies;
  if (result) {
    const auto& reply = result.value();
    StoredReply{.offset = offset,
                .message = reply.message,
                .data = reply.data,
                .remarks = reply.remarks,
                .duplicate = reply.duplicate}
        .append_to(out);
  } else {
    const auto& error = result.error();
    const auto retry_after_ms =
        static_cast<std::uint64_t>(error.retry_after.value_or(std::chrono::milliseconds()).count());
    StoredReply{.offset = offset,
                .kind = 1 + static_cast<unsigned>(error.kind),
                .message = error.message,
                .retry_after_ms = retry_after_ms}
        .append_to(out);
  }
  if (const auto& rest = result ? result.value().extra : result.error().answer; !rest.empty())
    StoredReply{.offset = offset, .data = rest}.append_to(out);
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
