// SPDX-License-Identifier: Apache-2.0
#include "services/broker/list_entries.hpp"

#include <algorithm>
#include <cctype>

#include "runtime/config/typed_values.hpp"

namespace flexi::services::broker {

bool continues_expression(std::string_view entry, std::string_view) {
  int depth = 0;
  char quote = 0;
  for (const char c : entry) {
    if (quote != 0) quote = c == quote ? '\0' : quote;
    else if (c == '\'' || c == '"') quote = c;
    else if (c == '(') ++depth;
    else if (c == ')') --depth;
  }
  return depth > 0 || quote != 0;
}

bool continues_step(std::string_view entry, std::string_view rest) {
  if (continues_expression(entry, rest)) return true;
  const auto next = runtime::trimmed(rest);
  const auto word_end = std::ranges::find_if(next, [](unsigned char c) { return !std::isalpha(c); });
  if (word_end == next.end()) return false;
  // A function has its parenthesis, and a field begins with $.
  return *word_end == '(' || *word_end == '_' || (word_end == next.begin() && *word_end == '$');
}

bool continues_key(std::string_view entry, std::string_view rest) {
  const auto next = runtime::trimmed(rest.substr(0, rest.find_first_of(",\n")));
  return entry.contains(':') && !next.empty() && !next.contains(':');
}

}  // namespace flexi::services::broker
