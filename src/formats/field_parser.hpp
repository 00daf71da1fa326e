// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "core/request.hpp"
#include "core/result.hpp"

namespace flexi::formats {

/// Turns the text of one record into fields, for the step `parse`.
/// Lifetime/threads: one thread
class FieldParser {
 public:
  virtual ~FieldParser() = default;
  /// @param now  when the record was accepted, for times that have no year
  /// @param json is replaced by a JSON object in UTF-8
  /// @return invalid_argument with the reason, which follows the quoted text: "has 3 fields instead of 4"
  virtual core::Result<void> parse(std::string_view text, core::Timestamp now, std::string& json) = 0;
};

struct FieldFormat {
  std::string_view name;  ///< "logfmt"
  /// @param argument the quoted string after the name, if any
  /// @return invalid_argument that shows the right form
  core::Result<std::unique_ptr<FieldParser>> (*make)(std::string_view argument);
  bool yields_cells = false;  ///< its strings are untyped, like those of a CSV row
};

std::span<const FieldFormat> field_formats();

}  // namespace flexi::formats
