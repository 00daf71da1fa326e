// SPDX-License-Identifier: Apache-2.0
#include "expressions/escaped_names.hpp"

#include "expressions/json_parser.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"

namespace flexi::expressions {

std::string_view decode_names(std::string_view json, std::string_view expression, Arena& arena) {
  std::string decoded;
  std::size_t copied = 0;
  for (auto escape = json.find('\\'); escape != json.npos;) {
    const auto open = json.rfind('"', escape);  // this is the string's first escape, so that quote has none
    const auto close = runtime::closing_quote(json, escape);
    const auto next = json.find_first_not_of(" \t\r\n", close + 1);
    if (open == json.npos || open < copied || next == json.npos) break;
    escape = json.find('\\', next);
    if (json[next] != ':') continue;
    const auto literal = json.substr(open, close + 1 - open);
    // It is asked for with its escapes.
    if (expression.find(literal.substr(1, literal.size() - 2)) != expression.npos) continue;
    const auto name = parse_json(literal, arena);
    if (!name) continue;
    std::string in_sql;
    for (const char c : name.value().text) in_sql.append(c == '\'' ? 2 : 1, c);
    if (!expression.contains(in_sql)) continue;
    runtime::append_json_string(decoded.append(json.substr(copied, open - copied)), name.value().text);
    copied = close + 1;
  }
  return copied == 0 ? json : arena.keep(decoded.append(json.substr(copied)));
}

}  // namespace flexi::expressions
