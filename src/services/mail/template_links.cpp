// SPDX-License-Identifier: Apache-2.0
#include "services/mail/template_links.hpp"

#include <algorithm>
#include <array>

#include "services/mail/html_elements.hpp"

namespace flexi::services::mail {

namespace {

/// Source: HTML Living Standard, table of attributes: those that hold a URL
constexpr std::array<std::string_view, 8> kAddresses = {"action", "background", "cite",   "formaction",
                                                        "href",   "longdesc",   "poster", "src"};

/// What the template itself says before a value: without its variables and sections.
std::string literal_of(std::string_view text, bool& has_variable) {
  std::string literal;
  for (std::size_t at = 0; at < text.size();) {
    const auto open = std::min(text.find("{{", at), text.size());
    literal.append(text.substr(at, open - at));
    if (open == text.size()) break;
    has_variable = has_variable ||
                   (open + 2 < text.size() && std::string_view("#/!^").find(text[open + 2]) == std::string_view::npos);
    const auto close = text.find("}}", open);
    at = close == std::string_view::npos ? text.size() : close + 2;
  }
  return literal;
}

std::string_view modifier_behind(std::string_view text, bool is_image) {
  bool has_variable = false;
  const auto before = literal_of(text, has_variable);
  if (before.find_first_not_of(" \t\r\n") == std::string::npos)
    return has_variable ? ":x-link-more" : is_image ? ":x-link-image" : ":x-link";
  const auto query = before.find('?');
  if (query == std::string::npos || before.contains('#')) return ":x-link-path";
  return before.find('=', before.find_last_of("?&")) == std::string::npos ? ":x-link-query" : ":x-link-parameter";
}

/// A plain `{{name}}` at `open`: where it ends; else npos.
std::size_t end_of_variable(std::string_view html, std::size_t open) {
  auto end = open + 2;
  while (end < html.size() && (std::isalnum(static_cast<unsigned char>(html[end])) || html[end] == '_')) ++end;
  return end > open + 2 && html.substr(end, 2) == "}}" ? end : std::string_view::npos;
}

bool is_address(std::string_view attribute) {
  const auto marker = attribute.rfind("}}");  // of a section around it
  if (marker != std::string_view::npos) attribute.remove_prefix(marker + 2);
  return std::find(kAddresses.begin(), kAddresses.end(), attribute) != kAddresses.end();
}

}  // namespace

std::string with_link_modifiers(std::string_view html) {
  const auto read = read_html(html);
  std::vector<TextEdit> edits;
  if (!read) return std::string(html);
  for (const auto& element : read.value().elements) {
    for (const auto& [name, value, range] : element.attributes) {
      const auto quote = html.find_first_of("\"'", std::min(html.find('=', range.begin), range.end));
      if (!is_address(name) || quote >= range.end) continue;
      for (auto open = html.find("{{", quote); open < range.end; open = html.find("{{", open + 2)) {
        const auto end = end_of_variable(html, open);
        if (end == std::string_view::npos) continue;
        const auto modifier =
            modifier_behind(html.substr(quote + 1, open - quote - 1), name == "src" && element.tag == "img");
        edits.push_back({{end, end}, std::string(modifier)});
      }
    }
  }
  return apply_edits(html, std::move(edits));
}

}  // namespace flexi::services::mail
