// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace flexi::tables {

/// The tables that the options `changes` and `exclude` name. In a pattern, `*` stands for any characters.
/// A pattern is matched against display_name() and against "schema.table", so `*` alone covers all schemas.
class Selection {
 public:
  /// Both are lists separated by commas.
  Selection(std::string_view include, std::string_view exclude);

  static bool is_pattern(std::string_view name) { return name.contains('*'); }
  const std::vector<std::string>& included() const { return included_; }
  const std::vector<std::string>& excluded() const { return excluded_; }
  bool has_patterns() const;
  /// No pattern includes our own tables, whose names start with "flexiconnect_".
  bool contains(std::string_view schema, std::string_view table) const;
  bool excludes(std::string_view schema, std::string_view table) const;
  static bool matches(std::string_view pattern, std::string_view schema, std::string_view table);

 private:
  std::vector<std::string> included_, excluded_;
};

}  // namespace flexi::tables
