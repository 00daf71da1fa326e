// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "core/result.hpp"
#include "expressions/arena.hpp"

namespace flexi::expressions {

struct Member;

/// An immutable JSON value that keeps the spelling of its numbers and strings. It views an Arena.
struct Value {
  enum class Kind : std::uint8_t { null, boolean, number, string, array, object };
  /// A cell is a string from a format without types. One `from_source` follows the record's cell format.
  enum class Cell : std::uint8_t { no, plain, from_source };
  /// See unknown_values.hpp. An unknown value is of Kind::null. An object's JSON omits it, unless `unknown_as_null`.
  enum class Presence : std::uint8_t { known, unknown, unknown_as_null };

  Kind kind = Kind::null;
  Cell cell = Cell::no;
  Presence presence = Presence::known;
  bool is_declared_text = false;  ///< by string(), so no destination infers another type; also of null
  std::uint32_t size = 0;
  const Member* first = nullptr;
  std::string_view text{};     ///< of a scalar; a computed string may be any bytes
  std::string_view literal{};  ///< a string as it was written, with its quotes; empty: it was computed

  static Value boolean(bool flag) { return {.kind = Kind::boolean, .text = flag ? "true" : "false"}; }
  static Value string(std::string_view bytes) { return {.kind = Kind::string, .text = bytes}; }
  static Value number(std::string_view digits) { return {.kind = Kind::number, .text = digits}; }
  static Value integer(std::int64_t number, Arena& arena);
  /// With the fewest digits that read back as `number`.
  /// @return invalid_argument unless it is finite
  static core::Result<Value> real(double number, Arena& arena);
  /// Views `members`.
  static Value container(Kind kind, std::span<const Member> members);
  static Value strings(std::span<const std::string_view> texts, Arena& arena);

  bool is_null() const { return kind == Kind::null; }
  bool is_unknown() const { return presence != Presence::known; }
  bool is_container() const { return kind == Kind::array || kind == Kind::object; }
  std::span<const Member> members() const;
  /// An object's last member of this name. Null: there is none.
  const Value* find(std::string_view name) const;
  /// A missing member is null.
  Value operator[](std::string_view name) const;
  /// Of a number that is written as a 64-bit integer.
  std::optional<std::int64_t> to_integer() const;
  double to_double() const;
};

/// In an array, it has no name.
struct Member {
  std::string_view name{};
  std::string_view literal{};  ///< the name as JSON
  Value value{};
};

inline std::span<const Member> Value::members() const { return {first, size}; }
inline Value Value::container(Kind kind, std::span<const Member> members) {
  return {.kind = kind, .size = static_cast<std::uint32_t>(members.size()), .first = members.data()};
}

/// Numbers must have the same digits, and members the same order.
bool is_same_value(const Value& one, const Value& other);

/// Of a record, and of any text that is computed for it.
inline constexpr std::size_t kMaxValueBytes = 64 << 20;

/// @return invalid_argument if a string is not UTF-8, or if `out` outgrows kMaxValueBytes
core::Result<void> append_json(std::string& out, const Value& value);
/// A string without its quotes, and anything else as JSON.
core::Result<std::string_view> text_of(const Value& value, Arena& arena);
/// For error messages: `the text "n/a"`, `an array`.
std::string describe(const Value& value);
/// The beginning of a text, in quotes.
std::string excerpt(std::string_view text);

}  // namespace flexi::expressions
