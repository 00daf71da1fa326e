// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/event_json.hpp"

#include <simdjson.h>

#include <algorithm>

#include "runtime/text/cell_values.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"

namespace flexi::drivers::changes {

using runtime::JsonMember;

namespace {

namespace ondemand = simdjson::ondemand;

constexpr int kMaxJsonDepth = 256;

struct PaddedParser {
  ondemand::parser parser;
  ondemand::document document;
  std::string text;

  bool start(ondemand::object& object) {
    text.reserve(text.size() + simdjson::SIMDJSON_PADDING);
    return !parser.iterate(text.data(), text.size(), text.capacity()).get(document) &&
           !document.get_object().get(object);
  }
  bool is_at_end() { return document.current_location().error() == simdjson::OUT_OF_BOUNDS; }
};

bool is_container(JsonMember::Kind kind) { return kind == JsonMember::Kind::object || kind == JsonMember::Kind::array; }

/// Of an object or an array, it reads only the kind.
bool read_token(ondemand::value& value, JsonMember& member) {
  using Type = ondemand::json_type;
  using Kind = JsonMember::Kind;
  Type type{};
  if (value.type().get(type)) return false;
  if (type == Type::object || type == Type::array) {
    member.kind = type == Type::object ? Kind::object : Kind::array;
    return true;
  }
  member.kind = type == Type::string ? Kind::string : type == Type::null ? Kind::null : Kind::scalar;
  if (type == Type::string) return !value.get_string().get(member.text);
  member.text = runtime::without_trailing_space(value.raw_json_token());
  return type == Type::number ? runtime::is_json_number(member.text)
                              : member.text == "null" || member.text == "true" || member.text == "false";
}

bool skip_container(ondemand::value& value, JsonMember& member) {
  if (simdjson::to_json_string(value).get(member.text)) return false;
  member.text = runtime::without_trailing_space(member.text);
  return true;
}

bool for_each_member(ondemand::object& object, auto visit) {
  for (auto field : object) {
    JsonMember member;
    ondemand::value value;
    if (field.unescaped_key().get(member.name) || field.value().get(value) || !read_token(value, member) ||
        !visit(value, member))
      return false;
  }
  return true;
}

bool split_row(ondemand::value& json, EventJson::Row& row) {
  ondemand::object object;
  row.is_object = true;
  return !json.get_object().get(object) && for_each_member(object, [&row](ondemand::value& value, JsonMember& member) {
    if (is_container(member.kind) && !(skip_container(value, member) && runtime::is_json(member.text))) return false;
    row.fields.push_back(member);
    return true;
  });
}

JsonNode node_of_token(const JsonMember& token) {
  return {.name = std::string(token.name),
          .kind = token.kind,
          .text = std::string(token.kind == JsonMember::Kind::null ? "" : token.text)};
}

bool add_child(JsonNode& parent, ondemand::value& json, const JsonMember& token, int depth) {
  auto& node = parent.children.emplace_back(node_of_token(token));
  if (!is_container(token.kind)) return true;
  if (depth == kMaxJsonDepth) return false;
  const auto add = [&node, depth](ondemand::value& value, const JsonMember& member) {
    return add_child(node, value, member, depth + 1);
  };
  if (ondemand::object object; token.kind == JsonMember::Kind::object)
    return !json.get_object().get(object) && for_each_member(object, add);
  ondemand::array array;
  if (json.get_array().get(array)) return false;
  for (auto element : array) {
    JsonMember member;
    ondemand::value value;
    if (element.get(value) || !read_token(value, member) || !add(value, member)) return false;
  }
  return true;
}

void write_node(runtime::JsonWriter& json, const JsonNode& node) {
  switch (node.kind) {
    case JsonNode::Kind::null: json.raw("null"); break;
    case JsonNode::Kind::scalar: json.raw(node.text); break;
    case JsonNode::Kind::string: json.value(node.text); break;
    case JsonNode::Kind::array:
      json.begin_array();
      for (const auto& child : node.children) write_node(json, child);
      json.end_array();
      break;
    case JsonNode::Kind::object:
      json.begin_object();
      for (const auto& child : node.children) write_node(json.key(child.name), child);
      json.end_object();
  }
}

}  // namespace

const JsonMember* find_member(const Members& object, std::string_view name) {
  for (const auto& member : object)
    if (member.name == name) return &member;
  return nullptr;
}

std::string_view member_text(const Members& object, std::string_view name) {
  const auto* found = find_member(object, name);
  return !found || found->kind == JsonMember::Kind::null ? std::string_view() : found->text;
}

struct EventJson::Impl : PaddedParser {
  static constexpr std::string_view kSourceName = R"(,"source":)";
  std::string tail;  ///< that name, the last source and a closing brace. All events of a table's snapshot end alike
};

EventJson::EventJson() : impl_(std::make_unique<Impl>()) {}
EventJson::~EventJson() = default;

bool EventJson::parse(std::string_view json) {
  members.clear();
  for (auto* row : {&key, &before, &after}) {
    row->is_object = false;
    row->fields.clear();
  }
  const auto add = [this](ondemand::value& value, JsonMember& member) {
    if (is_container(member.kind)) {
      const bool is_object = member.kind == JsonMember::Kind::object;
      auto* row = member.name == "key"      ? &key
                  : member.name == "before" ? &before
                  : member.name == "after"  ? &after
                                            : nullptr;
      if (is_object && row && !row->is_object) return split_row(value, *row);
      if (!skip_container(value, member) || !((is_object && member.name == "source") || runtime::is_json(member.text)))
        return false;
    }
    members.push_back(member);
    return true;
  };
  auto& tail = impl_->tail;
  const bool has_same_tail = !tail.empty() && json.ends_with(tail);
  if (has_same_tail) impl_->text.assign(json.substr(0, json.size() - tail.size())).push_back('}');
  else impl_->text.assign(json);
  ondemand::object object;
  if (!impl_->start(object) || !for_each_member(object, add) || !impl_->is_at_end()) return false;
  if (has_same_tail) {
    const auto source = std::string_view(tail).substr(Impl::kSourceName.size());
    members.push_back({.name = "source",
                       .kind = JsonMember::Kind::object,
                       .text = source.substr(0, source.size() - 1)});
  } else if (!members.empty() && members.back().name == "source" && members.back().kind == JsonMember::Kind::object) {
    tail.assign(Impl::kSourceName).append(members.back().text).push_back('}');
  }
  return true;
}

std::optional<JsonNode> JsonNode::parse(std::string_view json) {
  PaddedParser parser;
  parser.text.assign("{\"\":").append(json).append("}");  // simdjson has another interface for a scalar at the root
  JsonNode root;
  ondemand::object object;
  const auto add = [&root](ondemand::value& value, const JsonMember& member) {
    return add_child(root, value, member, 0);
  };
  if (!parser.start(object) || !for_each_member(object, add) || !parser.is_at_end() || root.children.size() != 1)
    return std::nullopt;
  return std::move(root.children.front());
}

std::optional<JsonNode> JsonNode::of(const JsonMember& member) {
  return is_container(member.kind) ? parse(member.text) : node_of_token(member);
}

const JsonNode& JsonNode::operator[](std::string_view member) const {
  static const JsonNode kMissing;
  const auto found = std::ranges::find(children, member, &JsonNode::name);
  return found == children.end() ? kMissing : *found;
}

std::string JsonNode::str() const {
  runtime::JsonWriter json;
  write_node(json, *this);
  return json.take();
}

std::string json_quoted(std::string_view text) { return runtime::JsonWriter().value(text).take(); }

}  // namespace flexi::drivers::changes
