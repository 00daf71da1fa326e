// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "runtime/text/json_members.hpp"

namespace flexi::tables {

/// Converts MongoDB's Extended JSON, such as {"$oid":"…"}, for columns that are not JSON.
/// Lifetime/threads: one thread
class ExtendedJson {
 public:
  /// @param sql_type in lower case, without modifiers: "bigint[]"
  /// @param is_structured an array or composite type
  /// @return the cell, which for an array is JSON; none if the field needs no conversion
  std::optional<std::string> convert(const runtime::JsonMember& field, std::string_view sql_type, bool is_structured);

 private:
  std::optional<std::string> unwrap(std::string_view json, std::string_view type);
  std::string unwrap_elements(std::string_view array, std::string_view type);

  runtime::JsonMembers outer_parser_, inner_parser_;
};

}  // namespace flexi::tables
