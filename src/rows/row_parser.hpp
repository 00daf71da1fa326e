// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "runtime/text/json_members.hpp"

namespace flexi::rows {

/// As runtime::JsonMembers, for many objects that mostly have the same fields.
/// Lifetime/threads: one thread
class RowParser {
 public:
  RowParser();
  ~RowParser();

  /// @return false unless the text is a valid JSON object
  bool parse(std::string_view json);
  /// Valid until the next call. At least 16 readable bytes follow the text of each.
  std::span<const runtime::JsonMember> members() const { return members_; }
  /// FieldNames::version(). What a caller has decided by position holds while it stays the same.
  std::uint64_t names_version() const { return names_version_; }

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
  std::span<const runtime::JsonMember> members_;
  std::uint64_t names_version_ = 0;
};

}  // namespace flexi::rows
