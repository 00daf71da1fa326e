// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/position.hpp"

#include "runtime/text/base64.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::mongodb {

namespace {

core::Result<Position> read_position(std::string_view checkpoint) {
  FLEXI_TRY(const auto json, runtime::JsonObject::parse(checkpoint));
  FLEXI_TRY(auto run, json.required_string("run"));
  FLEXI_TRY(const auto count, json.integer("count"));
  FLEXI_TRY(const auto in_snapshot, json.boolean("in_snapshot"));
  FLEXI_TRY(const auto time, json.integer("snapshot_time"));
  FLEXI_TRY(const auto id, json.required_string("last_id"));
  FLEXI_TRY(const auto token, json.required_string("resume_token"));
  return Position{std::move(run),
                  static_cast<std::uint64_t>(count.value_or(0)),
                  in_snapshot.value_or(false),
                  static_cast<std::uint64_t>(time.value_or(0)),
                  runtime::base64_decode(id).value_or(""),
                  runtime::base64_decode(token).value_or("")};
}

}  // namespace

Position Position::parse(std::string_view checkpoint) {
  auto position = read_position(checkpoint);
  return position ? std::move(position).value() : Position();
}

std::string Position::str() const {
  runtime::JsonWriter json;
  json.begin_object().field("run", run).field("count", count).field("in_snapshot", in_snapshot).field("snapshot_time", static_cast<std::int64_t>(snapshot_time));
  return json.field("last_id", runtime::base64_encode(last_id)).field("resume_token", runtime::base64_encode(resume_token)).end_object().take();
}

}  // namespace flexi::connectors::mongodb
