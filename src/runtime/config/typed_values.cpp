// SPDX-License-Identifier: Apache-2.0
#include "runtime/config/typed_values.hpp"

#include <utility>

#include "runtime/config/masked_template.hpp"

namespace flexi::runtime {

std::string_view trimmed(std::string_view text, std::string_view blanks) {
  if (!text.empty() && text.front() > ' ' && text.back() > ' ') return text;
  const auto begin = text.find_first_not_of(blanks);
  return begin == text.npos ? std::string_view() : text.substr(begin, text.find_last_not_of(blanks) + 1 - begin);
}

std::string in_lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

std::string unquoted(std::string_view given) {
  const auto text = trimmed(given);
  const bool quoted = text.size() >= 2 && (text.front() == '"' || text.front() == '\'') &&
                      text.find(text.front(), 1) == text.size() - 1;
  return std::string(quoted ? text.substr(1, text.size() - 2) : text);
}

std::optional<bool> parse_switch(std::string_view text) {
  const auto word = in_lower_case(trimmed(text));
  for (const char* yes : {"true", "yes", "on", "1"})
    if (word == yes) return true;
  for (const char* no : {"false", "no", "off", "0"})
    if (word == no) return false;
  return std::nullopt;
}

std::vector<std::string> parse_list(std::string_view given, ContinuesEntry continues) {
  auto text = unquoted(given);
  const bool has_brackets = text.starts_with('[') && text.ends_with(']');
  if (has_brackets) text = text.substr(1, text.size() - 2);
  std::vector<std::string> items;
  std::string item;
  char quote = 0;
  text += ',';
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (const auto length = expression_length(std::string_view(text).substr(at))) {
      item.append(text, at, length);
      at += length - 1;
      continue;
    }
    const char c = text[at];
    if (c == quote) quote = 0;
    else if (quote == 0 && (c == '"' || c == '\'') && trimmed(item).empty()) quote = c;
    const bool may_continue = continues && !has_brackets && quote == 0 && c == ',' && at + 1 < text.size();
    const bool is_own_comma =
        may_continue && unquoted(item) == trimmed(item) && continues(item, std::string_view(text).substr(at + 1));
    if (quote != 0 || is_own_comma || (c != ',' && c != '\n')) {
      item += c;
      continue;
    }
    const MaskedTemplate masked(std::exchange(item, {}));
    if (auto clean = masked.unmask(unquoted(masked.text)); !clean.empty()) items.push_back(std::move(clean));
  }
  return items;
}

}  // namespace flexi::runtime
