// SPDX-License-Identifier: Apache-2.0
#include "runtime/url/resolution.hpp"

#include "runtime/config/typed_values.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::runtime {

namespace {

std::string without_dot_segments(std::string_view target) {
  std::string path;
  while (target.starts_with('/')) {
    const auto segment = take_segment(target);
    if (segment == "/.." && !path.empty()) path.erase(path.rfind('/'));
    if (segment != "/." && segment != "/..") path += segment;
    else if (!target.starts_with('/')) path += '/';
  }
  return (path.empty() ? "/" : path).append(target);
}

}  // namespace

std::string resolve_url(std::string_view base_url, std::string_view reference) {
  const auto base = split_url(base_url);
  auto text = percent_encode(reference.substr(0, reference.find('#')), "%:/?[]@!$&'()*+,;=");
  if (text.starts_with("//")) text.insert(0, std::string(base.scheme) + ":");
  if (const auto absolute = split_url(text); !absolute.origin.empty())
    return absolute.has_authority ? std::string(absolute.origin) + without_dot_segments(absolute.target) : text;
  const auto path = without_dot_segments(base.path);
  if (text.empty()) text = base.target;
  else if (text.starts_with('?')) text.insert(0, path);
  else if (!text.starts_with('/')) text.insert(0, path, 0, path.rfind('/') + 1);
  return std::string(base.origin) + without_dot_segments(text);
}

std::string normalized_origin(std::string_view url) {
  auto origin = in_lower_case(split_url(url).origin);
  if (origin.ends_with(origin.starts_with("https:") ? ":443" : ":80")) origin.erase(origin.rfind(':'));
  return origin;
}

}  // namespace flexi::runtime
