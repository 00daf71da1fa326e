// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/addresses/query_text.hpp"

#include <algorithm>
#include <cctype>
#include <string_view>

#include "runtime/text/json.hpp"
#include "runtime/text/text_file.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/query.hpp"

namespace flexi::apps {

using core::Result;

namespace {

/// The position of the semicolon that ends it. The whole size if there is none, or if that depends on the dialect.
std::size_t statement_size(std::string_view sql) {
  std::size_t size = 0;
  bool is_terminated = false;
  const auto end_of = [sql](std::string_view mark, std::size_t from) {
    return std::min(sql.find(mark, from), sql.size() - mark.size()) + mark.size();
  };
  for (std::size_t at = 0; at < sql.size();) {
    const auto rest = sql.substr(at);
    const char first = rest.front();
    if (first == '$' || first == '#') return sql.size();
    if (rest.starts_with("--")) {
      at = end_of("\n", at);
    } else if (rest.starts_with("/*")) {
      at = end_of("*/", at + 2);
    } else if (first == ';' || std::isspace(static_cast<unsigned char>(first))) {
      if (first == ';' && !is_terminated) size = at;
      is_terminated |= first == ';';
      ++at;
    } else {
      const bool is_quote = first == '\'' || first == '"' || first == '`';
      at = is_quote ? end_of(rest.substr(0, 1), at + 1) : at + 1;
      if (is_quote && at > 1 && sql[at - 2] == '\\') return sql.size();
      is_terminated = false;
    }
  }
  return is_terminated ? size : sql.size();
}

/// Empty: there is none.
std::string_view accidental_escape(std::string_view written) {
  const bool is_damaged = runtime::has_broken_escape(written) || !runtime::is_utf8(runtime::percent_decode(written));
  const bool has_plain_space = written.contains(' ');
  for (auto at = written.find('%'); at != written.npos; at = written.find('%', at + 1)) {
    const auto decoded = runtime::leading_escape(written.substr(at));
    if (!decoded) continue;
    const auto byte = static_cast<unsigned char>(*decoded);
    const bool is_needless = std::isalnum(byte) || (byte == ' ' && has_plain_space);
    if (is_damaged || is_needless || (std::iscntrl(byte) && !std::isspace(byte))) return written.substr(at, 3);
  }
  return {};
}

}  // namespace

Result<std::string> query_of(const services::broker::JobOptions& job) {
  constexpr std::size_t kMaxQueryBytes = 1 << 20;
  if (job.query.empty() && job.query_file.empty()) return std::string();
  if (job.query.ends_with(".sql") && job.query.find_first_of(" \t\r\n") == std::string::npos)
    return core::invalid_argument("the query " + job.query + " is a file's name: use --query-file");
  auto sql = job.query;
  if (!job.query_file.empty()) {
    if (!sql.empty()) return core::invalid_argument("has both query and query_file: remove one");
    FLEXI_TRY(sql, runtime::read_text_file(job.query_file, kMaxQueryBytes));
  }
  sql.resize(statement_size(sql));
  if (sql.find_first_not_of(" \t\r\n") != sql.npos) return sql;
  return core::invalid_argument((job.query_file.empty() ? "the query" : job.query_file) + " has no SELECT statement");
}

void diagnose_query(const std::string& url, const core::Diagnostics& diagnostics) {
  const auto escape = accidental_escape(runtime::find_parameter(url, "query").value_or(""));
  if (escape.empty()) return;
  diagnostics.report("query-not-encoded"_code,
                     "an address is percent-decoded, so " + std::string(escape) +
                         " in its query became another character",
                     "pass the SQL with --query, or write %25 for each %");
}

}  // namespace flexi::apps
