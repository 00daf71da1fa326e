// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/batch.hpp"

namespace flexi::expressions {

/// Text with expressions in double braces: "out/{{ $.country }}.jsonl".
/// Lifetime/threads: any thread
class Template {
 public:
  /// Appends one expression's value to the result, escaped for its place.
  /// @return invalid_argument with a reason that follows the quoted value
  using Escape = std::function<core::Result<void>(std::string_view value, std::string& out)>;

  /// @return invalid_argument that names the expression and the column
  static core::Result<std::shared_ptr<const Template>> compile(std::string_view text, Escape escape);
  /// What the expressions in this text pass to origin().
  static std::vector<std::string> origin_names(std::string_view text);
  virtual ~Template() = default;

  /// @param entry without an envelope
  /// @return invalid_argument if a value is missing, null, an object or an array, or if `escape` refuses it
  virtual core::Result<std::string> render(const core::Entry& entry, std::string_view action) const = 0;
};

}  // namespace flexi::expressions
