// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/change_event.hpp"

#include <algorithm>

#include "runtime/text/json.hpp"

namespace flexi::drivers::changes {

using core::Result;
using runtime::JsonMember;

namespace {

/// What Debezium writes for an unchanged TOAST value.
constexpr std::string_view kUnavailableValue = "__debezium_unavailable_value";

std::string_view text_in(const runtime::JsonMembers& object, std::string_view name) {
  const auto found = std::ranges::find(object.members(), name, &JsonMember::name);
  return found == object.members().end() || found->kind == JsonMember::Kind::null ? std::string_view() : found->text;
}

Result<std::vector<std::string>> names_in(std::string_view array) {
  if (array.empty()) return std::vector<std::string>();
  FLEXI_TRY(const auto wrapper, runtime::JsonObject::parse("{\"columns\":" + std::string(array) + "}"));
  FLEXI_TRY(auto names, wrapper.strings("columns"));
  return std::move(names).value_or(std::vector<std::string>());
}

}  // namespace

std::string_view ChangeParser::member(std::string_view name) const { return text_in(event_parser_, name); }

Result<const ChangeEvent*> ChangeParser::parse(const core::Record& record) {
  using Kind = ChangeEvent::Kind;
  event_.kind = Kind::none;
  if (record.value_bytes().empty()) return &event_;
  const auto op = event_parser_.parse(record.value_bytes()) ? member("op") : "";
  if (op != "c" && op != "r" && op != "u" && op != "d" && op != "t")
    return core::invalid_argument("apply=changes takes change events: JSON objects whose \"op\" is c, r, u, d or t");
  read_source();
  if (op == "t") return event_.kind = Kind::truncate, &event_;
  FLEXI_TRY(read_key(record));
  if (op == "d") return event_.kind = Kind::remove, &event_;
  if (op == "u" && event_.is_document && member("after").empty()) return &event_;  // the document has since been deleted
  FLEXI_TRY(read_after());
  event_.kind = Kind::upsert;
  event_.is_insert = op != "u";
  return &event_;
}

void ChangeParser::read_source() {
  if (!source_parser_.parse(member("source"))) source_parser_.parse("{}");
  event_.is_document = text_in(source_parser_, "connector") == "mongodb";
  event_.schema = text_in(source_parser_, "schema");
  event_.table = text_in(source_parser_, event_.is_document ? "collection" : "table");
}

Result<void> ChangeParser::read_key(const core::Record& record) {
  const auto key = member("key");
  if (!key_parser_.parse(key.empty() ? record.key_bytes() : key) || key_parser_.members().empty())
    return core::invalid_argument("the change has no key: give the table " + event_.table + " a primary key that is not deferrable");
  event_.key = key_parser_.members();
  return core::ok();
}

Result<void> ChangeParser::read_after() {
  if (!after_parser_.parse(member("after"))) return core::invalid_argument("the change's \"after\" must be a JSON object");
  FLEXI_TRY(event_.unchanged, names_in(member("unchanged")));
  FLEXI_TRY(event_.json_nulls, names_in(member("json_nulls")));
  const bool is_debeziums = member("key").empty();
  event_.after.clear();
  for (const auto& field : after_parser_.members()) {
    if (is_debeziums && field.text == kUnavailableValue) event_.unchanged.emplace_back(field.name);
    else event_.after.push_back(field);
  }
  return core::ok();
}

}  // namespace flexi::drivers::changes
