// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <utility>

#include "connectors/mongodb/json/extended_json.hpp"
#include "connectors/mongodb/read/capture.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

constexpr std::int64_t kSnapshotReadsWireVersion = 13;  ///< MongoDB 5.0

Document max_key_id() {
  Document id;
  bson_append_maxkey(id.get(), "_id", -1);
  return id;
}

class SnapshotReader {
 public:
  SnapshotReader(Capture& capture, const std::string& name)
      : capture_(capture), position_(capture.position), name_(name), collection_(position_.collections[name]) {}

  Result<void> run() {
    FLEXI_TRY(collection_.state == State::copying ? core::ok() : begin());
    if (collection_.state == State::absent) return core::ok();
    if (capture_.server.wire_version >= kSnapshotReadsWireVersion && collection_.time != 0) {
      auto exact = read_documents(true);
      if (exact || capture_.connection.code() == 0) return exact;
    }
    if (capture_.is_single_snapshot) report_inexact();
    FLEXI_TRY(read_documents(false));
    if (capture_.writer.wants_updates() || capture_.intake.stopping()) return core::ok();
    FLEXI_TRY(capture_.overlap_end, cluster_time(capture_.connection));
    return core::ok();
  }

 private:
  using State = CollectionPosition::State;

  void report_inexact() const {
    capture_.intake.diagnostics()
        .report("snapshot-not-consistent"_code,
                "the server cannot show all documents at one moment, so concurrent writes may be copied in part",
                "that needs a replica set of MongoDB 5.0, whose minSnapshotHistoryWindowInSeconds outlasts the copy");
  }

  Result<void> begin() {
    // The count makes a router ask the shards, and so learn the times of writes that went through other routers.
    FLEXI_TRY(const auto documents, estimate_documents(capture_.connection, name_));
    FLEXI_TRY(collection_.time, cluster_time(capture_.connection));
    if (capture_.is_single_snapshot && collection_.state == State::waiting) collection_.time = position_.snapshot_time;
    FLEXI_TRY(const auto listed, list_collections(capture_.connection, name_));
    FLEXI_TRY(mark_oplog());
    const bool exists = !listed.empty() && listed.begin()->second.is_ordinary();
    capture_.writer.set_estimate(name_, documents);
    FLEXI_TRY(exists ? announce_collection(capture_, name_) : core::ok());
    const bool is_unknown_to_mirrors = capture_.writer.sends_control_events() && collection_.definition.empty();
    if (collection_.state == State::stale && !is_unknown_to_mirrors)
      capture_.writer.add({.op = 't', .collection = name_, .cluster_time = collection_.time});
    collection_.state = exists ? State::copying : State::absent;
    position_.last_id.clear();
    capture_.writer.push();
    return core::ok();
  }

  /// @param exact reads the data of the snapshot's time, which the server keeps for five minutes by default
  Document find_command(bool exact, bool only_max_key) const {
    Document command;
    command.text("find", name_)
        .document("hint", Document().int32("_id", 1))
        .document("sort", Document().int32("_id", 1));
    // Unlike $gt, an index bound also passes from ids of one type to those of the next.
    if (only_max_key) command.document("filter", max_key_id());
    else if (!position_.last_id.empty()) command.document("min", Document(View{position_.last_id}));
    if (collection_.time == 0) return command;
    Document concern;
    concern.text("level", exact ? "snapshot" : "majority")
        .timestamp(exact ? "atClusterTime" : "afterClusterTime", collection_.time);
    command.document("readConcern", concern);
    return command;
  }

  /// Each batch is pushed, so that a new cursor can continue from the position.
  Result<void> read_documents(bool exact) {
    auto& intake = capture_.intake;
    const auto resumed_id = position_.last_id;
    Cursor cursor(capture_.connection);
    // A range with `min` ends before the id MaxKey, and cannot begin there.
    const bool is_at_max_key = resumed_id == max_key_id().view().bytes;
    bool lacks_max_key = !resumed_id.empty() && !is_at_max_key;
    previous_id_.clear();
    FLEXI_TRY(cursor.open(find_command(exact, is_at_max_key)));
    intake.report_connected();
    for (bool is_first = true; !intake.stopping();) {
      const auto batch = cursor.batch();
      for (const auto& document : batch) {
        const auto id = document["_id"];
        FLEXI_TRY(capture_.server.is_router ? check_unique(id) : core::ok());
        if (std::exchange(is_first, false) && id_bytes(id) == resumed_id) continue;
        if (capture_.writer.add({.collection = name_, .id = id, .after = document, .cluster_time = collection_.time}) &&
            &document != &batch.back())
          continue;
        position_.last_id = id_bytes(id);
        if (!capture_.writer.push() || intake.stopping()) return core::ok();
      }
      if (!cursor.has_more() && !std::exchange(lacks_max_key, false)) return finish();
      FLEXI_TRY(cursor.has_more() ? cursor.fetch() : cursor.open(find_command(exact, true)));
    }
    return core::ok();
  }

  /// Each shard enforces a unique _id only among its own documents.
  Result<void> check_unique(const Element& id) {
    if (const auto bytes = id_bytes(id); std::exchange(previous_id_, bytes) != bytes) return core::ok();
    const auto subject = capture_.address.name_of(name_);
    std::string text = "two shards have a document with the _id ";
    append_extended_json(text, id);
    text += ", of which a mirror can keep only one";
    const core::Diagnostic duplicate{"id-in-two-shards"_code, text,
                                     "Give one of them another _id, and reset the source", subject};
    if (capture_.writer.sends_control_events()) return core::unavailable(duplicate.text());
    capture_.intake.diagnostics().report(duplicate);
    return core::ok();
  }

  /// For check_history().
  Result<void> mark_oplog() {
    FLEXI_TRY(const auto server, describe_server(capture_.connection));
    position_.oplog_time = server.majority_time;
    return core::ok();
  }

  Result<void> finish() {
    FLEXI_TRY(mark_oplog());
    position_.last_id.clear();
    collection_.state = State::following;
    position_.in_snapshot =
        std::ranges::any_of(position_.collections, [](auto& each) { return each.second.needs_snapshot(); });
    capture_.writer.push();
    return core::ok();
  }

  Capture& capture_;
  Position& position_;
  const std::string name_;
  CollectionPosition& collection_;
  std::string previous_id_;
};

}  // namespace

Result<void> read_snapshot(Capture& capture) {
  const auto& all = capture.position.collections;
  auto next =
      std::ranges::find_if(all, [](auto& each) { return each.second.state == CollectionPosition::State::copying; });
  if (next == all.end()) next = std::ranges::find_if(all, [](auto& each) { return each.second.needs_snapshot(); });
  if (next != all.end()) return SnapshotReader(capture, next->first).run();
  capture.position.in_snapshot = false;
  return core::ok();
}

}  // namespace flexi::connectors::mongodb
