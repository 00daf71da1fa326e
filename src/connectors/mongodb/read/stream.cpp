// SPDX-License-Identifier: Apache-2.0
// The server is not asked for `updateLookup`: an event with both the update and the document could exceed 16 MB, which
// ends the stream for ever. Documents are looked up here instead, many at a time, unless the collection records
// post-images.
#include <algorithm>
#include <map>
#include <utility>

#include "connectors/mongodb/read/capture.hpp"
#include "connectors/mongodb/read/change_stream.hpp"
#include "connectors/mongodb/read/history.hpp"
#include "core/diagnostics.hpp"
#include "core/source_lag.hpp"

namespace flexi::connectors::mongodb {

using core::Result;
using namespace std::chrono_literals;

namespace {

constexpr std::int64_t kImagesWireVersion = 17;  ///< MongoDB 6.0
constexpr std::size_t kFirstLookups = 16, kMaxLookups = 1024, kLookupBytes = 4 << 20;

class StreamReader {
 public:
  explicit StreamReader(Capture& capture)
      : capture_(capture), intake_(capture.intake), position_(capture.position), cursor_(capture.connection) {}

  Result<void> run() {
    FLEXI_TRY(open());
    FLEXI_TRY(opened_time_, cluster_time(capture_.connection));
    while (!intake_.stopping() && cursor_.has_more() && !position_.in_snapshot) {
      FLEXI_TRY(cursor_.fetch(intake_.is_draining() ? 100ms : 400ms));
      const auto count = position_.count;
      FLEXI_TRY(read_batch(cursor_.batch()));
      if (intake_.stopping()) break;
      intake_.report_connected();
      if (position_.in_snapshot || !cursor_.has_more() || fragments_) {
        capture_.writer.push();
        continue;
      }
      FLEXI_TRY(end_batch(position_.count == count));
    }
    return core::ok();
  }

 private:
  using Clock = std::chrono::steady_clock;
  using State = CollectionPosition::State;

  Result<void> open() {
    const bool has_images = capture_.server.wire_version >= kImagesWireVersion && capture_.writer.wants_updates();
    auto opened = cursor_.open(watch_command(capture_.address, stream_options(has_images),
                                             Document().document("$changeStreamSplitLargeEvent", {})));
    if (!opened && capture_.connection.code() == codes::kUnknownStage)
      opened = cursor_.open(watch_command(capture_.address, stream_options(false)));
    return opened;
  }

  /// Only startAfter passes the event that a drop ends the stream with.
  Document stream_options(bool images) const {
    Document options;
    if (position_.resume_token.empty()) options.timestamp("startAtOperationTime", position_.snapshot_time + 1);
    else options.document("startAfter", Document(View{position_.resume_token}));
    if (images) options.text("fullDocument", "whenAvailable").text("fullDocumentBeforeChange", "whenAvailable");
    return options;
  }

  /// Whether all events from before the stream was opened have been read. An empty batch does not prove it: a router
  /// holds events back until every shard has passed their time, which takes an idle one about ten seconds.
  bool has_passed_opening(View token) const {
    const auto time = token_time(token);
    if (time > opened_time_) return true;
    return (time == 0 || (time == opened_time_ && !capture_.server.is_router)) && cursor_.batch().empty();
  }

  Result<void> end_batch(bool is_quiet) {
    // This token advances while the collections are quiet, so the position does not fall out of the oplog.
    const auto token = cursor_.state()["postBatchResumeToken"].view();
    if (token) position_.resume_token = token.bytes;
    const auto now = Clock::now();
    const bool is_current = has_passed_opening(token), is_caught_up = is_current && is_quiet;
    const bool settles = is_current && (now > next_refresh_ || (is_caught_up && intake_.is_draining()));
    if (settles) {
      std::erase_if(position_.collections, [](auto& each) { return each.second.state == State::absent; });
      FLEXI_TRY(refresh_definitions(capture_));
      if (!position_.in_snapshot) capture_.writer.add_settled();
      next_refresh_ = now + std::max<Clock::duration>(5s, 20 * (Clock::now() - now));
    }
    if (!is_quiet || settles || now > pushed_at_ + 5s) {
      capture_.writer.push();
      pushed_at_ = now;
    }
    if (is_caught_up && !position_.in_snapshot) intake_.report_caught_up();
    return core::ok();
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

  /// The collection that a member of the event names. Empty: it is not selected, or its snapshot includes the event.
  std::string_view affected(View event, const char* member) const {
    const auto place = event[member];
    const auto name = place["coll"].bytes();
    if (place["db"].bytes() != capture_.address.database) return {};
    const auto known = position_.collections.find(name);
    if (known == position_.collections.end()) return capture_.scope.contains(name) ? name : "";
    return std::max(event["clusterTime"].timestamp(), token_time(event["_id"].view())) > known->second.time ? name : "";
  }

  /// A new shard key moves a document by a delete on one shard and an insert on another. They are one transaction, and
  /// arrive in either order.
  bool needs_lookup(View event) const {
    if (!capture_.writer.wants_updates()) return false;
    const auto type = event["operationType"].bytes();
    return type == "update" ? !event["fullDocument"].view()
                            : type == "delete" && capture_.server.is_router && event["txnNumber"];
  }

  /// Reads the documents of the next events.
  Result<void> look_up(std::span<const View> events) {
    std::map<std::string, Document> ids;
    looked_up_.clear();
    for (const auto event : events.first(std::min(events.size(), lookups_))) {
      const std::string name(needs_lookup(event) ? affected(event, "ns") : "");
      const auto id = event["documentKey"]["_id"];
      if (!name.empty() && looked_up_.try_emplace(id_bytes(id) + name).second)
        ids[name].copy(ids[name].next_index(), id);
    }
    std::size_t bytes = 1;
    std::uint64_t time = 0;  // any of these events may use the result; a fragment may have no time
    for (auto event = events.rbegin(); time == 0 && event != events.rend(); ++event)
      time = (*event)["clusterTime"].timestamp();
    for (const auto& each : ids) {
      const auto keep = [&](const std::string& id, View document) {
        looked_up_[id + each.first] = document.bytes;
        bytes += document.bytes.size();
      };
      FLEXI_TRY(find_by_ids(capture_.connection, each.first, each.second, time, keep));
    }
    lookups_ =
        std::clamp<std::size_t>(kLookupBytes * looked_up_.size() / bytes, 1, std::min(4 * lookups_, kMaxLookups));
    return core::ok();
  }

  /// @param events the event, and those after it
  Result<void> read_event(std::span<const View> events, View token) {
    const auto change = events.front();
    const auto type = change["operationType"].bytes();
    const char op =
        type == "insert"                        ? 'c'
        : type == "update" || type == "replace" ? 'u'
        : type == "delete"                      ? 'd'
        : type == "drop" || type == "rename"
            ? 't'
            : 0;
    const std::string name(op == 0 ? "" : affected(change, "ns"));
    bool has_room = true;
    if (!name.empty()) {
      const auto former =
          std::exchange(position_.collections[name].state, op == 't' ? State::absent : State::following);
      if (op != 't' || former != State::absent) {
        FLEXI_TRY(former == State::absent ? announce_collection(capture_, name) : core::ok());
        FLEXI_TRY(has_room, add_change(events, op, name));
      }
      position_.event_time = token_time(token);
      core::report_commit_time(intake_, core::Timestamp(std::chrono::seconds(position_.event_time >> 32)));
    }
    // The documents of a collection that is renamed have no events under its new name.
    if (const auto target = type == "rename" ? affected(change, "to") : ""; !target.empty())
      position_.request_snapshot(std::string(target), State::stale);
    position_.resume_token = token.bytes;
    if (!has_room) capture_.writer.push();
    return core::ok();
  }

  /// @return as Intake::add()
  Result<bool> add_change(std::span<const View> events, char op, const std::string& name) {
    const auto change = events.front();
    DocumentEvent event{.op = op,
                        .collection = name,
                        .id = change["documentKey"]["_id"],
                        .before = change["fullDocumentBeforeChange"].view(),
                        .after = change["fullDocument"].view(),
                        .update = change["updateDescription"].view(),
                        .cluster_time = change["clusterTime"].timestamp()};
    if (op == 'c' && event.cluster_time <= capture_.overlap_end && std::exchange(capture_.overlap_end, 0) != 0)
      intake_.diagnostics()
          .about(capture_.address.name_of(name))
          .report("records-repeat"_code,
                  "documents that were inserted during its snapshot may be read twice, unless ?id= drops them",
                  "An exact snapshot needs MongoDB 5.0, and must end within minSnapshotHistoryWindowInSeconds");
    if (!needs_lookup(change)) return capture_.writer.add(event);
    const auto key = id_bytes(event.id) + name;
    FLEXI_TRY(looked_up_.contains(key) ? core::ok() : look_up(events));
    const View current{looked_up_[key]};
    if (op == 'd') {
      const bool has_room = capture_.writer.add(event);
      if (!current) return has_room;
    }
    event.op = 'u';
    event.after = current;
    event.is_looked_up = true;
    return capture_.writer.add(event);
  }

  Capture& capture_;
  core::Intake& intake_;
  Position& position_;
  Cursor cursor_;
  std::uint64_t opened_time_ = 0;
  Clock::time_point pushed_at_, next_refresh_;
  std::optional<Document> fragments_;  ///< of an event that is not complete yet
  /// Documents by id_bytes() and collection; empty: it has been deleted.
  std::map<std::string, std::string> looked_up_;
  std::size_t lookups_ = kFirstLookups;
};

}  // namespace

Result<void> read_stream(Capture& capture) {
  auto result = StreamReader(capture).run();
  const int code = capture.connection.code();
  if (result || (code != codes::kHistoryLost && code != codes::kStreamFatal)) return result;
  return core::invalid_argument(capture.address.name +
                                    ": the oplog no longer has the position that was read, so changes are missing. " +
                                    kResetAdvice,
                                result.error().message);
}

}  // namespace flexi::connectors::mongodb
