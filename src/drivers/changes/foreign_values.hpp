// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "drivers/changes/change_event.hpp"

namespace flexi::drivers::changes {

/// The SQL names of a column's type, in lower case.
struct SqlType {
  std::string_view base;      ///< without domains: "numeric[]"
  std::string_view declared;  ///< "numeric(10,2)[]"
};

/// Fits the values of another program's events to their columns. Without a schema, 1000000 for an interval may be
/// seconds or microseconds.
/// Lifetime/threads: one thread
class ForeignValues {
 public:
  /// @return the field in the form of our events, except that JSON's null is a scalar; valid until the next call.
  /// invalid_argument if it is ambiguous
  core::Result<runtime::JsonMember> fit(const ForeignOrigin& origin, const runtime::JsonMember& field,
                                        const SqlType& type);

 private:
  runtime::JsonMembers parser_;
};

}  // namespace flexi::drivers::changes
