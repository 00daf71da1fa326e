// SPDX-License-Identifier: Apache-2.0
#include "expressions/path.hpp"

#include <unordered_map>

#include "runtime/text/json.hpp"

namespace flexi::expressions {

namespace {

using Segments = std::span<const Path::Segment>;

const Member* find_member(const Value& parent, const Path::Segment& segment) {
  if (parent.kind != (segment.index ? Value::Kind::array : Value::Kind::object)) return nullptr;
  if (segment.index) {
    const auto index = *segment.index < 0 ? *segment.index + parent.size : *segment.index;
    return index >= 0 && index < parent.size ? parent.first + index : nullptr;
  }
  for (auto i = parent.size; i-- > 0;)
    if (parent.first[i].name == segment.name) return parent.first + i;
  return nullptr;
}

/// Also drops earlier members of the same name, which would keep the old value visible.
/// @param old null: the member is appended
/// @param value null: it is removed
Value replace_member(const Value& parent, const Path::Segment& segment, const Member* old, const Value* value,
                     Arena& arena) {
  const auto members = arena.allocate<Member>(parent.size + 1);
  std::size_t count = 0;
  for (const auto& member : parent.members()) {
    if (&member == old && value) members[count++] = {.name = member.name, .literal = member.literal, .value = *value};
    else if (&member != old && (segment.index || member.name != segment.name)) members[count++] = member;
  }
  if (!old && value) members[count++] = {.name = segment.name, .literal = segment.literal, .value = *value};
  return Value::container(segment.index ? Value::Kind::array : Value::Kind::object, members.first(count));
}

core::Result<Value> assign_below(const Value& parent, Segments segments, const Value& value, Arena& arena) {
  if (segments.empty()) return value;
  const auto& segment = segments.front();
  const auto* old = find_member(parent, segment);
  if (!old && segment.index) return core::invalid_argument("there is no element " + std::to_string(*segment.index));
  if (!old && parent.kind != Value::Kind::object && !parent.is_null())
    return core::invalid_argument(describe(parent) + " cannot have fields");
  FLEXI_TRY(const auto child, assign_below(old ? old->value : Value(), segments.subspan(1), value, arena));
  return replace_member(parent, segment, old, &child, arena);
}

Value erase_below(const Value& parent, Segments segments, Arena& arena) {
  const auto* old = find_member(parent, segments.front());
  if (!old) return parent;
  if (segments.size() == 1) return replace_member(parent, segments.front(), old, nullptr, arena);
  const auto child = erase_below(old->value, segments.subspan(1), arena);
  return replace_member(parent, segments.front(), old, &child, arena);
}

}  // namespace

Path::Segment Path::Segment::named(std::string name) {
  Segment segment{.name = std::move(name)};
  runtime::append_json_string(segment.literal, segment.name);
  return segment;
}

const Value* Path::find(const Value& root) const {
  const auto* value = &root;
  for (auto segment = segments.begin(); value && segment != segments.end(); ++segment) {
    const auto* member = find_member(*value, *segment);
    value = member ? &member->value : nullptr;
  }
  const auto flag = value ? &Usage::found : &Usage::missed;
  for (auto* seen = usage.get(); seen && !(seen->*flag); seen = seen->original.get()) seen->*flag = true;
  return value;
}

core::Result<Value> Path::assign(const Value& root, const Value& value, Arena& arena) const {
  auto assigned = assign_below(root, segments, value, arena);
  if (!assigned) return core::invalid_argument(text + " cannot be set: " + assigned.error().message);
  return assigned;
}

Value Path::erase(const Value& root, Arena& arena) const {
  return segments.empty() ? Value() : erase_below(root, segments, arena);
}

void Path::report_if_never_found(const core::Diagnostics& diagnostics) const {
  if (usage->found || !usage->missed) return;
  std::string remedy = "check its spelling and case";
  if (segments.size() > 1 && text.find_first_of("\"[") == text.npos)
    remedy += "; a name that contains dots is written $.\"" + text.substr(2) + '"';
  diagnostics.report("field-never-found"_code, "no message so far has had " + text, remedy);
}

Value merge(const Value& object, const Value& added, Arena& arena) {
  const auto members = arena.allocate<Member>(std::size_t{object.size} + added.size);
  std::unordered_map<std::string_view, std::size_t> places;
  for (const auto* part : {&object, &added})
    for (const auto& member : part->members())
      members[places.try_emplace(member.name, places.size()).first->second] = member;
  return Value::container(Value::Kind::object, members.first(places.size()));
}

}  // namespace flexi::expressions
