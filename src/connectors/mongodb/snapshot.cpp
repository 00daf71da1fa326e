// SPDX-License-Identifier: Apache-2.0
#include <utility>

#include "connectors/mongodb/capture.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

constexpr std::int64_t kSnapshotReadsWireVersion = 13;  ///< MongoDB 5.0

Document max_key_id() {
  Document id;
  bson_append_maxkey(id.get(), "_id", -1);
  return id;
}

/// @param exact reads the data of the snapshot's time, which the server keeps for five minutes by default
Document find_command(const Capture& capture, bool exact, bool only_max_key) {
  const auto& position = capture.position;
  Document command;
  command.text("find", capture.address.collection).document("hint", Document().int32("_id", 1)).document("sort", Document().int32("_id", 1));
  // Unlike $gt, an index bound also passes from ids of one type to those of the next.
  if (only_max_key) command.document("filter", max_key_id());
  else if (!position.last_id.empty()) command.document("min", Document(View{position.last_id}));
  if (position.snapshot_time == 0) return command;
  Document concern;
  concern.text("level", exact ? "snapshot" : "majority").timestamp(exact ? "atClusterTime" : "afterClusterTime", position.snapshot_time);
  command.document("readConcern", concern);
  return command;
}

/// Each batch is pushed, so that a new cursor can continue from the position.
Result<void> read_documents(Capture& capture, bool exact) {
  auto& [intake, connection, address, position, writer, wire_version] = capture;
  const auto resumed_id = position.last_id;
  Cursor cursor(connection, address.collection);
  // A range with `min` ends before the id MaxKey, and cannot begin there.
  const bool is_at_max_key = resumed_id == max_key_id().view().bytes;
  bool lacks_max_key = !resumed_id.empty() && !is_at_max_key;
  FLEXI_TRY(cursor.open(find_command(capture, exact, is_at_max_key)));
  intake.report_connected();
  for (bool is_first = true; !intake.stopping();) {
    const auto batch = cursor.batch();
    for (const auto& document : batch) {
      const auto id = document["_id"];
      if (std::exchange(is_first, false) && id_bytes(id) == resumed_id) continue;
      if (writer.add({.id = id, .after = document, .cluster_time = position.snapshot_time}) && &document != &batch.back()) continue;
      position.last_id = id_bytes(id);
      if (!intake.push(position.str()) || intake.stopping()) return core::ok();
    }
    if (!cursor.has_more() && std::exchange(lacks_max_key, false)) {
      FLEXI_TRY(cursor.open(find_command(capture, exact, true)));
      continue;
    }
    if (!cursor.has_more()) {
      position.in_snapshot = false;
      position.last_id.clear();
      intake.push(position.str());
      break;
    }
    FLEXI_TRY(cursor.fetch());
  }
  return core::ok();
}

}  // namespace

Result<void> begin_snapshot(Capture& capture) {
  FLEXI_TRY(const auto reply, capture.connection.run(Document().int32("ping", 1)));
  capture.position = {
      .run = capture.position.run, .count = capture.position.count, .in_snapshot = true, .snapshot_time = reply.view()["operationTime"].timestamp()};
  return core::ok();
}

Result<void> read_snapshot(Capture& capture) {
  if (capture.wire_version >= kSnapshotReadsWireVersion && capture.position.snapshot_time != 0) {
    auto exact = read_documents(capture, true);
    if (exact || capture.connection.code() == 0) return exact;
  }
  return read_documents(capture, false);
}

}  // namespace flexi::connectors::mongodb
