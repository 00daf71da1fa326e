// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/links.hpp"

#include <algorithm>

#include "runtime/config/typed_values.hpp"
#include "runtime/url/resolution.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::connectors::http {

namespace {

/// Removes the text up to the first separator outside quotes and angle brackets, and that separator.
std::string_view take_until(std::string_view& text, char separator) {
  std::size_t end = 0;
  for (char closing = 0; end < text.size() && (closing || text[end] != separator); ++end) {
    if (closing == '"' && text[end] == '\\') ++end;
    else if (closing) closing = text[end] == closing ? '\0' : closing;
    else if (text[end] == '"' || text[end] == '<') closing = text[end] == '<' ? '>' : '"';
  }
  const auto taken = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return runtime::trimmed(taken);
}

}  // namespace

core::Result<std::string> next_link(std::string_view header) {
  while (!header.empty()) {
    auto link = take_until(header, ',');
    const auto reference = take_until(link, ';');
    if (reference.empty()) continue;
    if (!reference.starts_with('<') || !reference.ends_with('>'))
      return core::invalid_argument("the Link header is malformed, so the next page is unknown (to ignore it, set "
                                    "cursor, page_param or offset_param)");
    while (!link.empty()) {
      auto value = take_until(link, ';');
      if (runtime::in_lower_case(take_until(value, '=')) != "rel") continue;
      if ((" " + runtime::in_lower_case(runtime::unquoted(value)) + " ").find(" next ") != std::string::npos)
        return std::string(reference.substr(1, reference.size() - 2));
    }
  }
  return std::string();
}

core::Result<std::string> resolve_target(std::string_view base_url, std::string_view reference) {
  const auto url = runtime::resolve_url(base_url, reference);
  if (const auto origin = runtime::normalized_origin(url); origin != runtime::normalized_origin(base_url))
    return core::invalid_argument("the response leads to another server, " + origin + ", which is not followed");
  return std::string(runtime::split_url(url).target);
}

}  // namespace flexi::connectors::http
