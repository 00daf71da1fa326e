// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/raw_json.hpp"

#include "runtime/text/json.hpp"
#include "runtime/text/json_members.hpp"
#include "runtime/text/json_scanner.hpp"

namespace flexi::apps::cli {

std::string raw_member(std::string_view object, std::string_view name) {
  runtime::JsonMembers parser;
  std::string text;
  if (!parser.parse(object)) return text;
  for (auto& member : parser.members()) {
    if (member.name != name) continue;
    if (member.kind == runtime::JsonMember::Kind::string) runtime::append_json_string(text, member.text);
    else text = member.kind == runtime::JsonMember::Kind::null ? "null" : member.text;
  }
  return text;
}

std::vector<std::string> raw_elements(std::string_view array) {
  const auto compact = without_whitespace(array);
  std::vector<std::string> elements;
  if (!compact.starts_with('[')) return elements;
  for (std::size_t at = 1; at + 1 < compact.size(); at += elements.back().size() + 1)
    elements.emplace_back(runtime::json_value_at(compact, at));
  return elements;
}

std::string without_whitespace(std::string_view json) {
  std::string compact;
  runtime::append_without_whitespace(compact, json);
  return compact;
}

}  // namespace flexi::apps::cli
