// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/links.hpp"

#include <algorithm>

#include "drivers/http/client.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::http {

using drivers::http::percent_encode;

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

std::string normalized_origin(std::string_view url) {
  auto origin = runtime::in_lower_case(origin_of(url));
  if (origin.ends_with(origin.starts_with("https:") ? ":443" : ":80")) origin.erase(origin.rfind(':'));
  return origin;
}

std::string without_dot_segments(std::string_view target) {
  std::string path;
  while (target.starts_with('/')) {
    const auto segment = target.substr(0, target.find_first_of("/?", 1));
    target.remove_prefix(segment.size());
    if (segment == "/.." && !path.empty()) path.erase(path.rfind('/'));
    if (segment != "/." && segment != "/..") path += segment;
    else if (!target.starts_with('/')) path += '/';
  }
  return (path.empty() ? "/" : path).append(target);
}

}  // namespace

std::string_view origin_of(std::string_view url) { return url.substr(0, url.find_first_of("/?", url.find("://") + 3)); }

core::Result<std::string> next_link(std::string_view header) {
  while (!header.empty()) {
    auto link = take_until(header, ',');
    const auto reference = take_until(link, ';');
    if (reference.empty()) continue;
    if (!reference.starts_with('<') || !reference.ends_with('>'))
      return core::invalid_argument("the Link header is malformed, so the next page is unknown (to ignore it, set cursor, page_param or offset_param)");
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
  auto text = percent_encode(reference.substr(0, reference.find('#')), "%:/?[]@!$&'()*+,;=");
  if (text.starts_with("//")) text.insert(0, base_url.substr(0, base_url.find(':') + 1));
  if (text.find(':') < text.find_first_of("/?")) {
    if (normalized_origin(text) != normalized_origin(base_url))
      return core::invalid_argument("the response leads to another server, " + normalized_origin(text) + ", which is not followed");
    return without_dot_segments(std::string_view(text).substr(origin_of(text).size()));
  }
  const auto base = without_dot_segments(base_url.substr(origin_of(base_url).size()));
  const auto path = base.substr(0, base.find('?'));
  if (text.empty()) return base;
  return without_dot_segments(text.starts_with('/') ? text : text.starts_with('?') ? path + text : path.substr(0, path.rfind('/') + 1) + text);
}

std::optional<std::string_view> find_parameter(std::string_view url, std::string_view name) {
  for (auto at = url.find('?'); at != url.npos; at = url.find('&', at + 1)) {
    const auto pair = url.substr(at + 1, url.find('&', at + 1) - at - 1);
    const auto key = pair.substr(0, pair.find('='));
    if (key != pair && (key == name || key == percent_encode(name))) return pair.substr(key.size() + 1);
  }
  return std::nullopt;
}

std::string with_parameter(std::string url, std::string_view name, std::string_view value) {
  if (const auto old = find_parameter(url, name)) return url.replace(static_cast<std::size_t>(old->data() - url.data()), old->size(), percent_encode(value));
  return url + (url.find('?') == url.npos ? "?" : "&") + percent_encode(name) + "=" + percent_encode(value);
}

}  // namespace flexi::connectors::http
