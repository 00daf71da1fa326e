// SPDX-License-Identifier: Apache-2.0
#include "services/mail/css_declarations.hpp"

#include <algorithm>

#include "runtime/config/typed_values.hpp"

namespace flexi::services::mail {

namespace {

bool is_property(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](char c) {
    return c == '-' || c == '_' || (c >= '0' && c <= '9') || (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z');
  });
}

/// The end of url(…) without quotes, in which nothing else begins; `at` where none begins there.
std::size_t end_of_url(std::string_view css, std::size_t at) {
  constexpr std::string_view kUrl = "url(";
  if (runtime::in_lower_case(css.substr(at, kUrl.size())) != kUrl) return at;
  const auto first = css.find_first_not_of(" \t\r\n\f", at + kUrl.size());
  if (first == std::string_view::npos || css[first] == '"' || css[first] == '\'') return at;
  return std::min(css.find(')', first), css.size());
}

}  // namespace

std::size_t find_css(std::string_view text, std::size_t from, std::string_view stops) {
  char quote = 0;
  std::size_t depth = 0;
  for (std::size_t i = from; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\\') {
      ++i;
    } else if (quote) {
      // A line break ends a string that nobody closed. Source: CSS Syntax Module Level 3 section 4.3.5
      if (c == quote || c == '\n') quote = 0;
    } else if (depth == 0 && stops.find(c) != std::string_view::npos) {
      return i;
    } else if (c == '"' || c == '\'') {
      quote = c;
    } else if (c == '(' || c == '[') {
      ++depth;
    } else if ((c == ')' || c == ']') && depth > 0) {
      --depth;
    }
  }
  return text.size();
}

std::string without_comments(std::string_view css) {
  std::string out;
  out.reserve(css.size());
  char quote = 0;
  for (std::size_t i = 0; i < css.size(); ++i) {
    const char c = css[i];
    if (c == '\\' && i + 1 < css.size()) {
      out.append(css.substr(i++, 2));
    } else if (!quote && css.substr(i, 2) == "/*") {
      const auto end = css.find("*/", i + 2);
      out += ' ';
      if (end == std::string_view::npos) break;
      i = end + 1;
    } else if (const auto end = quote || ascii_lower(c) != 'u' ? i : end_of_url(css, i); end > i) {
      out.append(css.substr(i, end - i));
      i = end - 1;
    } else {
      if (quote ? c == quote || c == '\n' : c == '"' || c == '\'') quote = quote ? '\0' : c;
      out += c;
    }
  }
  return out;
}

std::string property_name(std::string_view text) {
  text = runtime::trimmed(text);
  if (!is_property(text)) return {};
  return text.starts_with("--") ? std::string(text) : runtime::in_lower_case(text);
}

std::vector<CssDeclaration> parse_declarations(std::string_view text, std::size_t begin) {
  std::vector<CssDeclaration> declarations;
  for (std::size_t at = begin; at < text.size();) {
    const auto end = find_css(text, at, ";");
    const auto one = text.substr(at, end - at);
    at = end + 1;
    const auto colon = one.find(':');
    if (colon == std::string_view::npos) continue;
    CssDeclaration declaration;
    declaration.property = property_name(one.substr(0, colon));
    auto value = runtime::trimmed(one.substr(colon + 1));
    if (const auto bang = value.rfind('!'); bang != std::string_view::npos && runtime::in_lower_case(runtime::trimmed(value.substr(bang + 1))) == "important") {
      declaration.important = true;
      value = runtime::trimmed(value.substr(0, bang));
    }
    // A brace would close the rule that the declaration is written into.
    if (declaration.property.empty() || value.empty() || value.find_first_of("{}") != std::string_view::npos) continue;
    declaration.value = value;
    declaration.end = static_cast<std::size_t>(value.data() + value.size() - text.data());
    declarations.push_back(std::move(declaration));
  }
  return declarations;
}

}  // namespace flexi::services::mail
