// SPDX-License-Identifier: Apache-2.0
#include "services/mail/css_name.hpp"

#include <charconv>

namespace flexi::services::mail {

namespace {

bool is_name_char(char c) {
  return c == '-' || c == '_' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
         static_cast<unsigned char>(c) >= 0x80;
}

void append_character(std::string& out, unsigned code) {
  if (code == 0 || code > 0x10FFFF || (code >= 0xD800 && code < 0xE000)) code = 0xFFFD;
  const auto more = [code](unsigned shift) { return static_cast<char>(0x80 | (code >> shift & 0x3F)); };
  if (code < 0x80) out += static_cast<char>(code);
  else if (code < 0x800) out += {static_cast<char>(0xC0 | code >> 6), more(0)};
  else if (code < 0x10000) out += {static_cast<char>(0xE0 | code >> 12), more(6), more(0)};
  else out += {static_cast<char>(0xF0 | code >> 18), more(12), more(6), more(0)};
}

/// Behind a backslash: up to six hexadecimal digits and a blank, or the character itself.
void take_escaped(std::string_view& rest, std::string& out) {
  constexpr std::size_t kDigits = 6;
  unsigned code = 0;
  const auto end = std::from_chars(rest.data(), rest.data() + std::min(kDigits, rest.size()), code, 16).ptr;
  if (end == rest.data()) {
    out += rest.front();
    rest.remove_prefix(1);
    return;
  }
  rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
  append_character(out, code);
  if (!rest.empty() && (rest.front() == ' ' || rest.front() == '\n' || rest.front() == '\t')) rest.remove_prefix(1);
}

}  // namespace

std::string take_css_name(std::string_view& rest) {
  std::string name;
  if (!rest.empty() && rest.front() >= '0' && rest.front() <= '9') return name;
  while (!rest.empty()) {
    if (is_name_char(rest.front())) {
      name += rest.front();
      rest.remove_prefix(1);
    } else if (rest.front() == '\\' && rest.size() > 1 && rest[1] != '\n') {
      rest.remove_prefix(1);
      take_escaped(rest, name);
    } else {
      break;
    }
  }
  return name;
}

bool take_css_value(std::string_view& rest, std::string& value) {
  const char quote = rest.empty() ? '\0' : rest.front();
  if (quote != '"' && quote != '\'') return !(value = take_css_name(rest)).empty();
  rest.remove_prefix(1);
  while (!rest.empty() && rest.front() != quote) {
    const char c = rest.front();
    rest.remove_prefix(1);
    if (c == '\n') return false;
    if (c == '\\' && !rest.empty()) take_escaped(rest, value);
    else value += c;
  }
  if (rest.empty()) return false;
  rest.remove_prefix(1);
  return true;
}

}  // namespace flexi::services::mail
