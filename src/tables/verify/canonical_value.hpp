// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <string>
#include <string_view>

#include "runtime/text/json_members.hpp"
#include "tables/schema.hpp"

namespace flexi::tables {

/// Gives a value the same text in whichever engine it is stored. It never rounds, so different values of a type keep
/// different texts.
class CanonicalValues {
 public:
  /// @param unwraps whether Extended JSON, such as {"$oid":…}, stands for its plain value
  explicit CanonicalValues(bool unwraps) : unwraps_(unwraps) {}

  /// @param type of an array, that of its elements
  void append(std::string& out, const runtime::JsonMember& value, Type type, std::size_t depth = 0);
  /// Of JSON that is stored as text.
  /// @return false: it is not JSON
  bool append_parsed(std::string& out, std::string_view json, Type type);

 private:
  runtime::JsonMembers& parser(std::size_t depth);
  bool append_unwrapped(std::string& out, const runtime::JsonMember& wrapper, Type type, std::size_t depth);

  bool unwraps_;
  std::deque<runtime::JsonMembers> parsers_;  ///< one for each depth
};

}  // namespace flexi::tables
