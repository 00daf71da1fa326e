// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/read/position.hpp"

#include "runtime/text/base64.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::connectors::mongodb {

namespace {

core::Result<std::uint64_t> stored_number(const runtime::JsonObject& json, std::string_view name) {
  FLEXI_TRY(const auto number, json.integer(name));
  return static_cast<std::uint64_t>(number.value_or(0));
}

core::Result<bool> stored_flag(const runtime::JsonObject& json, std::string_view name) {
  FLEXI_TRY(const auto flag, json.boolean(name));
  return flag.value_or(false);
}

core::Result<CollectionPosition> read_collection_position(std::string_view text) {
  FLEXI_TRY(const auto json, runtime::JsonObject::parse(text));
  FLEXI_TRY(const auto state, stored_number(json, "state"));
  CollectionPosition collection{.state = static_cast<CollectionPosition::State>(state)};
  FLEXI_TRY(collection.time, stored_number(json, "time"));
  FLEXI_TRY(collection.definition, json.required_string("definition"));
  FLEXI_TRY(collection.expiry, json.required_string("expiry"));
  return collection;
}

core::Result<Position> read_position(std::string_view checkpoint) {
  FLEXI_TRY(const auto json, runtime::JsonObject::parse(checkpoint));
  FLEXI_TRY(const auto id, json.required_string("last_id"));
  FLEXI_TRY(const auto token, json.required_string("resume_token"));
  Position position{.last_id = runtime::base64_decode(id).value_or(""),
                    .resume_token = runtime::base64_decode(token).value_or("")};
  FLEXI_TRY(position.run, json.required_string("run"));
  FLEXI_TRY(position.count, stored_number(json, "count"));
  FLEXI_TRY(position.in_snapshot, stored_flag(json, "in_snapshot"));
  FLEXI_TRY(position.snapshot_time, stored_number(json, "snapshot_time"));
  runtime::JsonMembers collections;
  if (!collections.parse(runtime::text_of_field(checkpoint, "collections"))) return position;
  FLEXI_TRY(position.origin, json.required_string("origin"));
  FLEXI_TRY(position.changes, json.required_string("changes"));
  FLEXI_TRY(position.exclude, json.required_string("exclude"));
  FLEXI_TRY(position.is_settled, stored_flag(json, "is_settled"));
  FLEXI_TRY(position.event_time, stored_number(json, "event_time"));
  FLEXI_TRY(position.oplog_time, stored_number(json, "oplog_time"));
  FLEXI_TRY(position.has_diverged, stored_flag(json, "has_diverged"));
  for (const auto& member : collections.members()) {
    FLEXI_TRY(position.collections[std::string(member.name)], read_collection_position(member.text));
  }
  return position;
}

}  // namespace

void Position::request_snapshot(const std::string& collection, CollectionPosition::State state) {
  collections[collection].state = state;
  in_snapshot = true;
}

Position Position::parse(std::string_view checkpoint) {
  auto position = read_position(checkpoint);
  return position ? std::move(position).value() : Position();
}

std::string Position::str() const {
  runtime::JsonWriter json;
  json.begin_object()
      .field("run", run)
      .field("count", count)
      .field("in_snapshot", in_snapshot)
      .field("snapshot_time", static_cast<std::int64_t>(snapshot_time));
  json.field("last_id", runtime::base64_encode(last_id)).field("resume_token", runtime::base64_encode(resume_token));
  if (origin.empty()) return json.end_object().take();
  json.field("origin", origin).field("changes", changes).field("exclude", exclude).field("is_settled", is_settled);
  json.field("event_time", static_cast<std::int64_t>(event_time))
      .field("oplog_time", static_cast<std::int64_t>(oplog_time));
  json.field("has_diverged", has_diverged).key("collections").begin_object();
  for (const auto& [name, each] : collections) {
    json.key(name)
        .begin_object()
        .field("state", static_cast<int>(each.state))
        .field("time", static_cast<std::int64_t>(each.time));
    json.field("definition", each.definition).field("expiry", each.expiry).end_object();
  }
  return json.end_object().end_object().take();
}

}  // namespace flexi::connectors::mongodb
