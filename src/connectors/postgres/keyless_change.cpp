// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/keyless_change.hpp"

#include <algorithm>

#include "runtime/text/json.hpp"

namespace flexi::connectors::postgres {

using drivers::changes::ChangeEvent;
using runtime::JsonMember;

namespace {

std::string_view member_text(const runtime::JsonMembers& object, std::string_view name) {
  const auto found = std::ranges::find(object.members(), name, &JsonMember::name);
  return found == object.members().end() ? std::string_view() : found->text;
}

/// Debezium's events have no such member at all.
bool is_null_key(const JsonMember& member) { return member.name == "key" && member.kind == JsonMember::Kind::null; }

}  // namespace

const KeylessChange* KeylessParser::parse(const core::Record& record) {
  if (!event_parser_.parse(record.value_bytes()) || std::ranges::none_of(event_parser_.members(), is_null_key)) return nullptr;
  if (!source_parser_.parse(member_text(event_parser_, "source")) || member_text(source_parser_, "connector") != "postgresql") return nullptr;
  const auto op = member_text(event_parser_, "op");
  const bool has_before = op == "u" || op == "d", has_after = op == "u" || op == "c" || op == "r";
  change_ = {.snapshot_lsn = op == "r" ? member_text(source_parser_, "lsn") : ""};
  if (has_before && !read_row("before", "before_json_nulls", before_parser_, change_.before)) return nullptr;
  if (has_after && !read_row("after", "json_nulls", after_parser_, change_.after)) return nullptr;
  return has_before || has_after ? &change_ : nullptr;
}

bool KeylessParser::read_row(std::string_view name, std::string_view json_nulls, runtime::JsonMembers& parser, ChangeEvent& row) const {
  if (!parser.parse(member_text(event_parser_, name)) || parser.members().empty()) return false;
  row.kind = ChangeEvent::Kind::upsert;
  row.schema = member_text(source_parser_, "schema");
  row.table = member_text(source_parser_, "table");
  row.after = parser.members();
  const auto array = member_text(event_parser_, json_nulls);
  if (array.empty()) return true;
  const auto wrapper = runtime::JsonObject::parse("{\"columns\":" + std::string(array) + "}");
  if (!wrapper) return false;
  const auto columns = wrapper.value().strings("columns");
  if (columns) row.json_nulls = columns.value().value_or(std::vector<std::string>());
  return columns.has_value();
}

}  // namespace flexi::connectors::postgres
