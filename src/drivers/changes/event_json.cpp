// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/event_json.hpp"

#include <algorithm>

#include "runtime/text/json.hpp"
#include "runtime/text/json_reader.hpp"

namespace flexi::drivers::changes {

using runtime::JsonMember;

namespace {

constexpr int kMaxJsonDepth = 256;

bool is_container(JsonMember::Kind kind) { return kind == JsonMember::Kind::object || kind == JsonMember::Kind::array; }

JsonNode node_of_token(const JsonMember& token) {
  return {.name = std::string(token.name),
          .kind = token.kind,
          .text = std::string(token.kind == JsonMember::Kind::null ? "" : token.text)};
}

const char* read_node(runtime::JsonReader& reader, const char* at, JsonNode& node, int depth) {
  node.kind = runtime::JsonReader::kind_at(at);
  if (!is_container(node.kind)) {
    std::string_view text;
    at = reader.read(at, text);
    if (!node.is_null()) node.text = text;
    return at;
  }
  if (depth == kMaxJsonDepth) return nullptr;
  const auto add = [&](std::string_view name, const char* value) {
    node.children.push_back({.name = std::string(name)});
    return read_node(reader, value, node.children.back(), depth + 1);
  };
  if (node.kind == JsonMember::Kind::object) return reader.for_each_member(at, add);
  return reader.for_each_element(at, [&add](const char* element) { return add({}, element); });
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

struct EventJson::Impl : runtime::JsonReader {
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
  const auto add = [this](std::string_view name, const char* value) {
    Row* row = nullptr;
    if (*value == '{') row = name == "key" ? &key : name == "after" ? &after : name == "before" ? &before : nullptr;
    if (!row || row->is_object) return impl_->read_member(name, value, members);
    row->is_object = true;
    return impl_->read_members(value, row->fields);
  };
  auto& tail = impl_->tail;
  const bool has_same_tail = !tail.empty() && json.ends_with(tail);
  const char* const begin =
      has_same_tail ? impl_->start_unclosed(json.substr(0, json.size() - tail.size())) : impl_->start(json);
  const char* const end = impl_->for_each_member(begin, add);
  if (!impl_->ends_at(end)) return false;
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
  runtime::JsonReader reader;
  JsonNode root;
  const char* at = reader.start(json);
  if (at) at = read_node(reader, at, root, 0);
  if (!reader.ends_at(at)) return std::nullopt;
  return root;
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
