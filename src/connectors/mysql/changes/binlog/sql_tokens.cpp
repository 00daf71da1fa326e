// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/binlog/sql_tokens.hpp"

#include <algorithm>
#include <cctype>

#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::mysql::binlog {

namespace {

bool is_word_byte(unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '$' || c >= 0x80; }

std::string take_quoted(std::string_view& sql, bool has_escapes) {
  const char quote = sql.front();
  std::string text;
  std::size_t at = 1;
  for (; at < sql.size(); ++at) {
    const bool has_next = at + 1 < sql.size();
    if (sql[at] == quote && !(has_next && sql[at + 1] == quote)) break;
    if (sql[at] == quote || (has_escapes && has_next && sql[at] == '\\')) ++at;
    text += sql[at];
  }
  sql.remove_prefix(std::min(at + 1, sql.size()));
  return text;
}

/// Of the white space or comment at its start.
std::size_t ignored_length(std::string_view sql) {
  if (sql.starts_with("/*!") || sql.starts_with("/*M!")) return sql.find_first_not_of("0123456789", sql.find('!') + 1);
  if (sql.starts_with("/*")) return sql.find("*/", 2);
  if (sql.starts_with("*/")) return 2;
  const auto is_space = [sql](std::size_t at) {
    return at >= sql.size() || static_cast<unsigned char>(sql[at]) <= ' ';
  };
  if (sql.starts_with('#') || (sql.starts_with("--") && is_space(2))) return sql.find('\n');
  return is_space(0) ? 1 : 0;
}

}  // namespace

std::vector<SqlToken> tokenize(std::string_view sql, std::uint64_t sql_mode) {
  constexpr std::uint64_t kAnsiQuotes = 4, kNoBackslashEscapes = 1 << 20;
  constexpr std::size_t kMaxTokens = 500'000;
  std::vector<SqlToken> tokens;
  while (!sql.empty() && tokens.size() < kMaxTokens) {
    if (const auto ignored = ignored_length(sql); ignored > 0) {
      sql.remove_prefix(std::min(ignored, sql.size()));
    } else if (const char c = sql.front(); c == '`' || c == '\'' || c == '"') {
      const bool is_string = c == '\'' || (c == '"' && (sql_mode & kAnsiQuotes) == 0);
      tokens.push_back({.text = take_quoted(sql, is_string && (sql_mode & kNoBackslashEscapes) == 0), .keyword = {}});
    } else {
      const std::string word(sql.begin(), std::max(std::ranges::find_if_not(sql, is_word_byte), sql.begin() + 1));
      tokens.push_back({.text = word, .keyword = runtime::in_lower_case(word)});
      sql.remove_prefix(word.size());
    }
  }
  return tokens;
}

bool SqlCursor::is(std::string_view keywords) const {
  while (!empty() && !keywords.empty()) {
    const auto keyword = keywords.substr(0, keywords.find(' '));
    if (keyword == tokens_.front().keyword) return true;
    keywords.remove_prefix(std::min(keyword.size() + 1, keywords.size()));
  }
  return false;
}

bool SqlCursor::accept(std::string_view keywords) {
  if (!is(keywords)) return false;
  tokens_ = tokens_.subspan(1);
  return true;
}

bool SqlCursor::seek(std::string_view keywords) {
  while (!empty() && !is(keywords)) tokens_ = tokens_.subspan(1);
  return accept(keywords);
}

std::string SqlCursor::take() {
  if (empty()) return {};
  const auto& token = tokens_.front();
  tokens_ = tokens_.subspan(1);
  return token.text;
}

TableName SqlCursor::take_table(std::string_view default_database) {
  accept(".");
  auto first = take();
  if (accept(".")) return {.database = std::move(first), .table = take()};
  return {.database = std::string(default_database), .table = std::move(first)};
}

std::vector<SqlCursor> SqlCursor::take_list() {
  std::vector<SqlCursor> items;
  for (bool has_more = !empty(); has_more; has_more = accept(",")) {
    const auto start = tokens_;
    for (int depth = 0; !empty() && (depth > 0 || !is(", )")); tokens_ = tokens_.subspan(1))
      depth += is("(") ? 1 : is(")") ? -1 : 0;
    items.emplace_back(start.first(start.size() - tokens_.size()));
  }
  accept(")");
  return items;
}

}  // namespace flexi::connectors::mysql::binlog
