// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/migrations/wider_type.hpp"

#include <array>
#include <charconv>
#include <limits>
#include <string>
#include <utility>

namespace flexi::connectors::postgres {

namespace {

constexpr int kUnlimited = std::numeric_limits<int>::max();

/// A type's kind, and how much it holds.
struct TypeRoom {
  std::string kind;
  int size = kUnlimited;   ///< its length, its precision, or a number's digits before the point
  int scale = kUnlimited;  ///< a number's digits after the point
  bool is_integer = false;
};

TypeRoom room_of(std::string_view type) {
  constexpr std::array<std::pair<std::string_view, int>, 3> kIntegerDigits{
      {{"smallint", 5}, {"integer", 10}, {"bigint", 19}}};
  for (const auto& [name, digits] : kIntegerDigits)
    if (type == name) return {.kind = "numeric", .size = digits, .scale = 0, .is_integer = true};
  if (type == "real") return {.kind = "double precision", .size = std::numeric_limits<float>::digits};
  if (type == "text") return {.kind = "character varying"};

  const auto open = type.find('('), close = type.rfind(')');
  if (type.contains('"') || close == type.npos) return {.kind = std::string(type)};
  TypeRoom room{.kind = std::string(type.substr(0, open)).append(type.substr(close + 1)), .scale = 0};
  const auto* end = type.data() + close;
  const auto* rest = std::from_chars(type.data() + open + 1, end, room.size).ptr;
  if (*rest == ',') rest = std::from_chars(rest + 1, end, room.scale).ptr;
  if (rest != end) return {.kind = std::string(type)};  // as in geometry(Point,4326)
  room.size -= room.scale;
  return room;
}

}  // namespace

bool is_wider_of_same_kind(std::string_view former, std::string_view next) {
  constexpr std::string_view kArray = "[]";
  if (former.ends_with(kArray) != next.ends_with(kArray)) return false;
  if (former.ends_with(kArray)) {
    former.remove_suffix(kArray.size());
    next.remove_suffix(kArray.size());
  }
  const auto before = room_of(former), after = room_of(next);
  if (after.is_integer && !before.is_integer) return false;  // a division would lose its fraction
  return before.kind == after.kind && before.size <= after.size && before.scale <= after.scale;
}

}  // namespace flexi::connectors::postgres
