// SPDX-License-Identifier: Apache-2.0
// The server is not asked for `updateLookup`: an event with both the update and the document could exceed 16 MB, which ends the stream for ever.
// Documents are looked up here instead, many at a time, unless the collection records post-images.
#include <map>

#include "connectors/mongodb/capture.hpp"

namespace flexi::connectors::mongodb {

using core::Result;
using namespace std::chrono_literals;

namespace {

constexpr std::int64_t kImagesWireVersion = 17;  ///< MongoDB 6.0
constexpr std::size_t kFirstLookups = 16, kMaxLookups = 1024, kLookupBytes = 4 << 20;

class StreamReader {
 public:
  explicit StreamReader(Capture& capture)
      : capture_(capture), intake_(capture.intake), position_(capture.position), cursor_(capture.connection, capture.address.collection) {}

  Result<void> run() {
    FLEXI_TRY(open());
    auto pushed_at = std::chrono::steady_clock::time_point();
    while (!intake_.stopping() && cursor_.has_more() && !position_.in_snapshot) {
      FLEXI_TRY(cursor_.fetch(intake_.is_draining() ? 100ms : 400ms));
      const auto events = cursor_.batch();
      const auto count = position_.count;
      FLEXI_TRY(read_batch(events));
      if (intake_.stopping()) break;
      intake_.report_connected();
      // This token advances while the collection is quiet, so the position does not fall out of the oplog.
      const auto token = cursor_.state()["postBatchResumeToken"].view();
      if (token && !fragments_ && !position_.in_snapshot && cursor_.has_more()) position_.resume_token = token.bytes;
      const auto now = std::chrono::steady_clock::now();
      if (position_.count != count || !cursor_.has_more() || intake_.is_draining() || now > pushed_at + 5s) intake_.push(position_.str()), pushed_at = now;
      if (events.empty()) intake_.report_caught_up();
    }
    return core::ok();
  }

 private:
  Result<void> open() {
    const bool has_images = capture_.wire_version >= kImagesWireVersion && capture_.writer.wants_updates();
    auto opened = cursor_.open(aggregate_command(has_images, true));
    if (!opened && capture_.connection.code() == codes::kUnknownStage) opened = cursor_.open(aggregate_command(false, false));
    return opened;
  }

  /// Only startAfter passes the event that a drop ends the stream with.
  Document aggregate_command(bool images, bool splits) const {
    Document options, pipeline, command;
    if (position_.resume_token.empty()) options.timestamp("startAtOperationTime", position_.snapshot_time + 1);
    else options.document("startAfter", Document(View{position_.resume_token}));
    if (images) options.text("fullDocument", "whenAvailable").text("fullDocumentBeforeChange", "whenAvailable");
    pipeline.document("0", Document().document("$changeStream", options));
    if (splits) pipeline.document("1", Document().document("$changeStreamSplitLargeEvent", Document()));
    command.text("aggregate", capture_.address.collection).array("pipeline", pipeline).document("cursor", Document().int32("batchSize", 0));
    return command;
  }

  Result<void> read_batch(std::span<const View> events) {
    looked_up_.clear();
    for (std::size_t i = 0; i < events.size() && !intake_.stopping() && !position_.in_snapshot; ++i) {
      const auto split = events[i]["splitEvent"];
      if (!split) {
        FLEXI_TRY(read_event(events.subspan(i), events[i]["_id"].view()));
        continue;
      }
      if (!fragments_) fragments_.emplace();
      for (auto element = events[i].first(); element; element.next()) fragments_->copy(element.name(), element);
      if (split["fragment"].integer() != split["of"].integer()) continue;
      const auto whole = *std::exchange(fragments_, std::nullopt);
      const auto view = whole.view();
      looked_up_.clear();
      FLEXI_TRY(read_event({&view, 1}, events[i]["_id"].view()));
      looked_up_.clear();
    }
    return core::ok();
  }

  bool needs_lookup(View event) const { return event["operationType"].bytes() == "update" && !event["fullDocument"].view() && capture_.writer.wants_updates(); }

  /// Reads the documents of the next updates.
  Result<void> look_up(std::span<const View> events) {
    Document ids;
    looked_up_.clear();
    for (const auto event : events.first(std::min(events.size(), lookups_)))
      if (const auto id = event["documentKey"]["_id"]; needs_lookup(event) && looked_up_.try_emplace(id_bytes(id)).second) ids.copy(ids.next_index(), id);
    std::size_t bytes = 1;
    const auto keep = [&](const std::string& id, View document) { looked_up_[id] = document.bytes, bytes += document.bytes.size(); };
    std::uint64_t time = 0;  // any of these events may use the result; a fragment may have no time
    for (auto event = events.rbegin(); time == 0 && event != events.rend(); ++event) time = (*event)["clusterTime"].timestamp();
    FLEXI_TRY(find_by_ids(capture_.connection, capture_.address.collection, ids, time, keep));
    lookups_ = std::clamp<std::size_t>(kLookupBytes * ids.count() / bytes, 1, std::min(4 * lookups_, kMaxLookups));
    return core::ok();
  }

  /// @param events the event, and those after it
  Result<void> read_event(std::span<const View> events, View token) {
    const auto change = events.front();
    const auto type = change["operationType"].bytes();
    DocumentEvent event{.id = change["documentKey"]["_id"],
                        .before = change["fullDocumentBeforeChange"].view(),
                        .after = change["fullDocument"].view(),
                        .update = change["updateDescription"].view(),
                        .is_looked_up = needs_lookup(change),
                        .cluster_time = change["clusterTime"].timestamp()};
    event.op = type == "insert" ? 'c' : type == "update" || type == "replace" ? 'u' : type == "delete" ? 'd' : type == "drop" || type == "rename" ? 't' : 0;
    if (event.is_looked_up) {
      const auto id = id_bytes(event.id);
      FLEXI_TRY(looked_up_.contains(id) ? core::ok() : look_up(events));
      event.after = {looked_up_[id]};
    }
    position_.resume_token = token.bytes;
    // The documents of a collection that is renamed to ours have no events.
    const bool is_replaced =
        type == "rename" && change["to"]["coll"].bytes() == capture_.address.collection && change["to"]["db"].bytes() == capture_.address.database;
    if (is_replaced) {
      FLEXI_TRY(begin_snapshot(capture_));
    }
    if ((event.op != 0 && !capture_.writer.add(event)) || is_replaced) intake_.push(position_.str());
    return core::ok();
  }

  Capture& capture_;
  core::Intake& intake_;
  Position& position_;
  Cursor cursor_;
  std::optional<Document> fragments_;              ///< of an event that is not complete yet
  std::map<std::string, std::string> looked_up_;  ///< documents by id_bytes(); empty: it has been deleted
  std::size_t lookups_ = kFirstLookups;
};

}  // namespace

Result<void> read_stream(Capture& capture) {
  auto result = StreamReader(capture).run();
  const int code = capture.connection.code();
  if (result || (code != codes::kHistoryLost && code != codes::kStreamFatal)) return result;
  return core::invalid_argument(capture.address.name +
                                    ": the oplog no longer has the position that was read, so changes are missing. To begin again with a snapshot, "
                                    "empty any mirror and run `flexiconnect sources reset`, or `copy --restart`",
                                result.error().message);
}

}  // namespace flexi::connectors::mongodb
