// SPDX-License-Identifier: Apache-2.0
#include "runtime/url/query.hpp"

#include <algorithm>

#include "runtime/url/percent_coding.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::runtime {

std::optional<QueryParameter> take_parameter(std::string_view& query) {
  while (query.starts_with('&')) query.remove_prefix(1);
  if (query.empty()) return std::nullopt;
  const auto text = query.substr(0, query.find('&'));
  query.remove_prefix(text.size());
  const auto name = text.substr(0, text.find('='));
  return QueryParameter{.text = text, .name = name, .value = text.substr(std::min(name.size() + 1, text.size()))};
}

std::optional<std::string_view> find_parameter(std::string_view url, std::string_view name) {
  auto query = split_url(url).query;
  while (const auto parameter = take_parameter(query))
    if (parameter->name != parameter->text && (parameter->name == name || percent_decode(parameter->name) == name))
      return parameter->value;
  return std::nullopt;
}

void append_parameter(std::string& url, std::string_view name, std::string_view value) {
  url += (!url.contains('?') ? "?" : "&") + percent_encode(name) + "=" + percent_encode(value);
}

std::string with_parameter(std::string url, std::string_view name, std::string_view value) {
  if (const auto old = find_parameter(url, name))
    url.replace(static_cast<std::size_t>(old->data() - url.data()), old->size(), percent_encode(value));
  else append_parameter(url, name, value);
  return url;
}

}  // namespace flexi::runtime
