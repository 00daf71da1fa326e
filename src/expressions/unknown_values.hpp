// SPDX-License-Identifier: Apache-2.0
#pragma once

// A change event may lack values of its row: a delete has only the key, and an update omits unchanged large values.
// Such a value is unknown, which differs from null. Whatever a step computes from it is unknown too.

#include <bitset>
#include <cstddef>
#include <optional>
#include <string_view>

#include "expressions/path.hpp"

namespace flexi::expressions {

inline constexpr Value kUnknown{.presence = Value::Presence::unknown};
/// Error::code of an expression that needs an unknown value.
inline constexpr std::string_view kUnknownValueCode = "unknown-value";

/// The same object, in which every member that it lacks is unknown.
Value with_unknown_rest(const Value& object, Arena& arena);
/// Whether the field or one of its ancestors is unknown.
bool is_unknown_at(const Value& root, const Path& path);
bool contains_unknown(const Value& value);

/// One pass of a change event through the steps.
struct RowPass {
  static constexpr std::size_t kMaxSteps = 128;
  enum class Row { whole, key_only, none };

  Row row = Row::whole;  ///< what `after` holds
  /// It recomputes a row that the mirror got earlier, so the clock and the answers of services are unknown.
  bool is_recomputing = false;

  std::size_t step = 0;                ///< the last one that got the event
  bool reads_unknown_as_null = false;  ///< during that step
  bool has_read_unknown = false;       ///< during the current expression
  std::bitset<kMaxSteps> undecided{};  ///< filters that passed the event because their result is unknown
  /// While it recomputes, a failure makes a value unknown. That matters only if the value is needed.
  std::optional<core::Error> failure{};

  /// @return whether a step continues after this error, with an unknown result
  bool absorb(const core::Error& error);
};

}  // namespace flexi::expressions
