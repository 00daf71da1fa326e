// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/read/history.hpp"

#include "connectors/mongodb/read/change_stream.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

enum class Evidence { unknown, present, missing };

Result<Evidence> find_last_event(Capture& capture) {
  const auto time = capture.position.event_time;
  if (time == 0) return Evidence::unknown;
  Cursor cursor(capture.connection);
  auto read = cursor.open(watch_command(capture.address, Document().timestamp("startAtOperationTime", time),
                                        Document().document("$project", Document().int32("_id", 1))));
  while (read && cursor.has_more() && !capture.intake.stopping()) {
    read = cursor.fetch(std::chrono::milliseconds(400));
    if (!read) break;
    if (const auto events = cursor.batch(); !events.empty())
      return token_time(events.front()["_id"].view()) == time ? Evidence::present : Evidence::missing;
    if (token_time(cursor.state()["postBatchResumeToken"].view()) > time) return Evidence::missing;
  }
  if (!read && capture.connection.code() != codes::kHistoryLost && capture.connection.code() != codes::kStreamFatal)
    return read.error();
  return Evidence::unknown;
}

/// 0: there is none, or the server refuses to show its oplog.
Result<std::uint64_t> first_oplog_time(Connection& connection, std::uint64_t from) {
  Document command;
  command.text("find", "oplog.rs")
      .document("filter", Document().document("ts", Document().timestamp("$gte", from)))
      .boolean("oplogReplay", true);
  const auto reply = connection.run_on("local", command.document("projection", Document().int32("ts", 1))
                                                    .int32("limit", 1)
                                                    .boolean("singleBatch", true));
  if (!reply && connection.code() == 0) return reply.error();
  return reply ? reply.value().view()["cursor"]["firstBatch"]["0"]["ts"].timestamp() : 0;
}

Result<Evidence> find_oplog_entry(Connection& connection, std::uint64_t time) {
  FLEXI_TRY(const auto next, first_oplog_time(connection, time));
  if (next == time) return Evidence::present;
  FLEXI_TRY(const auto oldest, first_oplog_time(connection, 1));
  return oldest != 0 && oldest < time ? Evidence::missing : Evidence::unknown;
}

}  // namespace

Result<void> check_history(Capture& capture) {
  auto& position = capture.position;
  auto evidence = Evidence::unknown;
  if (position.oplog_time > position.event_time) {
    FLEXI_TRY(evidence, find_oplog_entry(capture.connection, position.oplog_time));
  }
  if (evidence == Evidence::unknown) {
    FLEXI_TRY(evidence, find_last_event(capture));
  }
  // The verdict is stored, because the evidence leaves the oplog before the position does.
  if (evidence != Evidence::unknown) position.has_diverged = evidence == Evidence::missing;
  if (!position.has_diverged) return core::ok();
  capture.intake.push(position.str());
  return core::invalid_argument(capture.address.name +
                                ": the server lacks changes that were already read, so it was restored or replaced. " +
                                kResetAdvice);
}

}  // namespace flexi::connectors::mongodb
