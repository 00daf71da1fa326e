// SPDX-License-Identifier: Apache-2.0
#include "expressions/unknown_values.hpp"

#include <algorithm>

namespace flexi::expressions {

namespace {

/// Its name is not UTF-8, so no message has it.
constexpr Member kUnknownRest{.name = "\xff", .value = kUnknown};

}  // namespace

Value with_unknown_rest(const Value& object, Arena& arena) {
  return merge(object, Value::container(Value::Kind::object, {&kUnknownRest, 1}), arena);
}

bool is_unknown_at(const Value& root, const Path& path) {
  const auto* value = &root;
  for (const auto& segment : path.segments) {
    if (value->kind != Value::Kind::object) break;
    const auto* child = value->find(segment.name);
    if (!child) return value->find(kUnknownRest.name) != nullptr;
    value = child;
  }
  return value->is_unknown();
}

bool contains_unknown(const Value& value) {
  return value.is_unknown() || std::ranges::any_of(value.members(), contains_unknown, &Member::value);
}

bool RowPass::absorb(const core::Error& error) {
  if (error.code == kUnknownValueCode) return true;
  if (!is_recomputing || error.kind != core::ErrorKind::invalid_argument) return false;
  if (!failure) failure = error;
  return true;
}

}  // namespace flexi::expressions
