// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads and edits the members of a change event, in our format or in Debezium's with or without its envelope.

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "expressions/document.hpp"

namespace flexi::expressions {

struct ChangeView {
  char op = 0;
  Value key{};  ///< the member, or else the message's key. No members: the table has no key
  Value before{}, after{}, source{};

  /// @return none unless it is a change event whose rows are objects
  static std::optional<ChangeView> of(Document& document);

  bool has_key() const { return key.size > 0; }
  /// False also for the update of a document that has since been deleted.
  bool has_new_row() const { return op != 'd' && op != 't' && after.kind == Value::Kind::object; }
  std::string table() const;
};

/// Null if it is missing.
Value event_member(Document& event, std::string_view name);
/// Has no effect unless the document is an object.
/// @param value kUnknown removes the member from the JSON
void set_event_member(Document& event, std::string_view name, const Value& value);
/// Of an array of column names, such as "unchanged".
std::vector<std::string_view> event_names(Document& event, std::string_view name);
void set_event_names(Document& event, std::string_view name, std::span<const std::string_view> names);
/// Sets the member, and the message's key unless a step has replaced that.
core::Result<void> set_event_key(Document& event, const Value& key);

Value with_member(const Value& object, std::string_view name, const Value& value, Arena& arena);

/// An object of the members for which the predicate holds.
Value members_where(const Value& object, Arena& arena, auto is_kept) {
  const auto members = arena.allocate<Member>(object.size);
  std::size_t count = 0;
  for (const auto& member : object.members())
    if (is_kept(member)) members[count++] = member;
  return Value::container(Value::Kind::object, members.first(count));
}

}  // namespace flexi::expressions
