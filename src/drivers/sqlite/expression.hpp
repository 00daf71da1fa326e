// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace flexi::drivers::sqlite {

/// An SQL expression of the user's own over the values of one message: `payload ->> '$.total' > 100`. It sees nothing else: no table, no
/// file, no second statement; and it ends, for its steps are counted. JSON that it takes over keeps its digits.
/// Lifetime/threads: evaluate() from any thread
class Expression {
 public:
  /// @param text    what the user wrote
  /// @param columns the names that it may use, in lower case
  /// @param around  what is made of its value: "json_quote(%)"
  /// @return invalid_argument with SQLite's words
  static core::Result<std::unique_ptr<Expression>> compile(std::string_view text, std::vector<std::string> columns, std::string_view around = "%");
  ~Expression();

  /// @param values one for each column; data() of one that is NULL is null
  /// @return none for NULL; invalid_argument where it can't be evaluated for these values, or takes too long
  core::Result<std::optional<std::string>> evaluate(std::span<const std::string_view> values) const;

 private:
  class Instance;
  explicit Expression(std::string sql);
  std::string sql_;
  std::vector<std::size_t> used_columns_;  ///< only these are bound
  mutable std::mutex mutex_;
  mutable std::vector<std::unique_ptr<Instance>> idle_;  ///< as many as have run at once
};

}  // namespace flexi::drivers::sqlite
