// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/mysql/changes/binlog/table_map.hpp"

namespace flexi::connectors::mysql::binlog {

struct SqlToken {
  std::string text;     ///< without quotes
  std::string keyword;  ///< a bare word in lower case, or a punctuation mark; empty if it was quoted
};

/// Skips comments, except those that the server executes. Stops after 500,000 tokens, which no table's definition has.
std::vector<SqlToken> tokenize(std::string_view sql, std::uint64_t sql_mode = 0);

/// A cursor over tokens. `keywords` are alternatives, separated by spaces.
class SqlCursor {
 public:
  explicit SqlCursor(std::span<const SqlToken> tokens) : tokens_(tokens) {}

  bool empty() const { return tokens_.empty(); }
  bool is(std::string_view keywords) const;
  bool accept(std::string_view keywords);
  /// Moves past the first match, or to the end.
  bool seek(std::string_view keywords);
  bool has(std::string_view keywords) const { return SqlCursor(*this).seek(keywords); }
  std::string take();
  TableName take_table(std::string_view default_database);
  /// Splits at commas, up to the end or an unmatched closing parenthesis.
  std::vector<SqlCursor> take_list();

 private:
  std::span<const SqlToken> tokens_;
};

}  // namespace flexi::connectors::mysql::binlog
