// SPDX-License-Identifier: Apache-2.0
#include "connectors/opensearch/index_mapping.hpp"

#include <algorithm>

namespace flexi::connectors::opensearch {

using drivers::changes::JsonNode;

namespace {

rows::Type common_type_of(const JsonNode& field) {
  const auto& type = field["type"].text;
  if (type.ends_with("long") || type == "integer" || type == "short" || type == "byte") return rows::Type::integer;
  if (type == "double" || type.ends_with("float")) return rows::Type::real;
  if ((type == "date" || type == "date_nanos") && field["format"].is_null()) return rows::Type::timestamptz;
  return type == "boolean" ? rows::Type::boolean : rows::Type::other;
}

bool takes_new_fields(const JsonNode& object) {
  return (object["dynamic"].is_null() || object["dynamic"].text == "true") && object["enabled"].text != "false" &&
         (object["type"].is_null() || object["type"].text == "object");
}

}  // namespace

IndexMapping IndexMapping::parse(std::string_view body) {
  IndexMapping mapping;
  const auto root = JsonNode::parse(body);
  if (!root || root->children.empty()) return mapping;
  const auto& index = *std::ranges::max_element(root->children, {}, &JsonNode::name);
  const auto& rules = index["mappings"];
  mapping.index_ = index.name;
  mapping.is_guessing_ = !rules.is_null() && takes_new_fields(rules) && rules["dynamic_templates"].children.empty() &&
                         rules["dynamic_date_formats"].is_null() && rules["date_detection"].text != "false";
  mapping.add_properties(rules, "", true);
  for (const auto& computed : rules["runtime"].children) mapping.fields_[computed.name] = {};
  return mapping;
}

void IndexMapping::add_properties(const JsonNode& object, const std::string& prefix, bool is_guessing) {
  for (const auto& property : object["properties"].children) {
    const auto path = prefix + property.name;
    const Field field{.type = property["type"].text,
                      .common = common_type_of(property),
                      .ignores_malformed = property["ignore_malformed"].text == "true",
                      .is_guessing = is_guessing && takes_new_fields(property)};
    fields_[path] = field;
    add_properties(property, path + ".", field.is_guessing);
  }
}

const IndexMapping::Field* IndexMapping::find(std::string_view path) const {
  const auto found = fields_.find(path);
  return found == fields_.end() ? nullptr : &found->second;
}

bool IndexMapping::would_guess(std::string_view path) const {
  if (!is_guessing_ || find(path)) return false;
  while (path.contains('.')) {
    path = path.substr(0, path.rfind('.'));
    if (const auto* parent = find(path)) return parent->is_guessing;
  }
  return true;
}

}  // namespace flexi::connectors::opensearch
