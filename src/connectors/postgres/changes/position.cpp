// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/changes/position.hpp"

#include <charconv>

#include "runtime/text/json.hpp"

namespace flexi::connectors::postgres {

namespace {

core::Result<ChangePosition> read_change_position(std::string_view checkpoint) {
  FLEXI_TRY(const auto json, runtime::JsonObject::parse(checkpoint));
  ChangePosition position;
  FLEXI_TRY(position.slot, json.required_string("slot"));
  for (const auto& [name, member] :
       {std::pair("first_lsn", &position.first_lsn),
        {"count", &position.count},
        {"lsn", &position.lsn},
        {"commit_lsn", &position.commit_lsn},
        {"ordinal", &position.ordinal}}) {
    FLEXI_TRY(const auto number, json.integer(name));
    *member = static_cast<std::uint64_t>(number.value_or(0));
  }
  FLEXI_TRY(const auto tables, json.strings("tables"));
  for (const auto& entry : tables.value_or(std::vector<std::string>()))
    std::from_chars(entry.data(), entry.data() + entry.size(), position.tables[entry.substr(entry.find(' ') + 1)]);
  FLEXI_TRY(const auto partial, json.string("partial_snapshot"));
  FLEXI_TRY(const auto key, json.strings("last_key"));
  if (partial && key) position.partial_snapshot = *partial, position.last_key = *key;
  return position;
}

}  // namespace

std::optional<ChangePosition> ChangePosition::parse(std::string_view checkpoint) {
  auto position = read_change_position(checkpoint);
  return position ? std::optional(std::move(position).value()) : std::nullopt;
}

std::string ChangePosition::str() const {
  runtime::JsonWriter json;
  json.begin_object().field("slot", slot).field("first_lsn", first_lsn).field("count", count);
  json.field("lsn", lsn).field("commit_lsn", commit_lsn).field("ordinal", ordinal).key("tables").begin_array();
  for (const auto& [name, oid] : tables) json.value(std::to_string(oid) + " " + name);
  json.end_array();
  if (!partial_snapshot.empty()) {
    json.field("partial_snapshot", partial_snapshot).key("last_key").begin_array();
    for (const auto& value : last_key) json.value(value);
    json.end_array();
  }
  return json.end_object().take();
}

}  // namespace flexi::connectors::postgres
