// SPDX-License-Identifier: Apache-2.0
#include "expressions/change_view.hpp"

#include <algorithm>

#include "drivers/changes/debezium/envelope.hpp"
#include "expressions/json_parser.hpp"
#include "expressions/unknown_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::expressions {

namespace {

bool has_envelope(const Value& root) { return root.find("schema") && root["payload"].kind == Value::Kind::object; }

Value without_envelope(const Value& root) { return has_envelope(root) ? root["payload"] : root; }

Value parse_or_null(std::string_view json, Arena& arena) {
  if (json.empty()) return {};
  const auto parsed = parse_json(json, arena);
  return parsed ? parsed.value() : Value();
}

Value key_of_event(Document& event) {
  const auto member = event_member(event, "key");
  if (member.kind == Value::Kind::object || member.is_unknown()) return member;
  auto& arena = event.arena();
  const auto key = without_envelope(parse_or_null(event.record().key_bytes(), arena));
  if (key.kind == Value::Kind::object) return key;
  // Our own envelopes name the key's columns.
  const auto parameters = event.root().value()["schema"]["parameters"];
  const auto names = parse_or_null(parameters[drivers::changes::kKeyParameter].text, arena);
  if (names.size == 0) return {};
  const auto input = without_envelope(parse_or_null(event.entry().record.value_bytes(), arena));
  const auto row = input[input["after"].is_null() ? "before" : "after"];
  Value named;
  for (const auto& name : names.members()) named = with_member(named, name.value.text, row[name.value.text], arena);
  return named;
}

}  // namespace

std::optional<ChangeView> ChangeView::of(Document& document) {
  if (document.is_tombstone()) return std::nullopt;
  const auto root = document.root();
  if (!root) return std::nullopt;
  const auto body = without_envelope(root.value());
  const auto op = body["op"].text;
  if (op.size() != 1 || op.find_first_of("crudt") != 0) return std::nullopt;
  const auto source = body["source"];
  const bool has_text_documents = source["connector"].text == "mongodb" && source.find("version");
  if (has_text_documents || body["after"].kind == Value::Kind::string) return std::nullopt;
  return ChangeView{.op = op.front(),
                    .key = key_of_event(document),
                    .before = body["before"],
                    .after = body["after"],
                    .source = source};
}

std::string ChangeView::table() const {
  const std::string schema(source["schema"].text);
  const std::string name(source[source.find("collection") ? "collection" : "table"].text);
  return schema.empty() || schema == "public" ? name : schema + "." + name;
}

Value event_member(Document& event, std::string_view name) {
  const auto root = event.root();
  return root ? without_envelope(root.value())[name] : Value();
}

void set_event_member(Document& event, std::string_view name, const Value& value) {
  const auto root = event.root();
  if (!root || root.value().kind != Value::Kind::object) return;
  const auto body = with_member(without_envelope(root.value()), name, value, event.arena());
  event.set_root(has_envelope(root.value()) ? with_member(root.value(), "payload", body, event.arena()) : body);
}

std::vector<std::string_view> event_names(Document& event, std::string_view name) {
  std::vector<std::string_view> names;
  for (const auto& element : event_member(event, name).members()) names.push_back(element.value.text);
  return names;
}

void set_event_names(Document& event, std::string_view name, std::span<const std::string_view> names) {
  if (std::ranges::equal(names, event_names(event, name))) return;
  set_event_member(event, name, names.empty() ? kUnknown : Value::strings(names, event.arena()));
}

core::Result<void> set_event_key(Document& event, const Value& key) {
  const auto member = event_member(event, "key");
  if (member.kind == Value::Kind::object || member.is_unknown()) {
    set_event_member(event, "key", key);
    if (!event.record().key || event.record().key != event.entry().record.key) return core::ok();
  }
  auto& arena = event.arena();
  const auto former = parse_or_null(event.record().key_bytes(), arena);
  FLEXI_TRY(const auto text, text_of(has_envelope(former) ? with_member(former, "payload", key, arena) : key, arena));
  event.set_key(text);
  return core::ok();
}

Value with_member(const Value& object, std::string_view name, const Value& value, Arena& arena) {
  const auto members = arena.allocate<Member>(object.size + 1);
  std::ranges::copy(object.members(), members.begin());
  if (object.find(name)) {
    for (auto& member : members.first(object.size))
      if (member.name == name) member.value = value;
    return Value::container(Value::Kind::object, members.first(object.size));
  }
  std::string literal;
  runtime::append_json_string(literal, name);
  members.back() = {.name = arena.keep(name), .literal = arena.keep(literal), .value = value};
  return Value::container(Value::Kind::object, members);
}

}  // namespace flexi::expressions
