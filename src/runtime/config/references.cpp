// SPDX-License-Identifier: Apache-2.0
#include "runtime/config/references.hpp"

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include "runtime/text/text_file.hpp"
#include "runtime/url/option_fragment.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::runtime {

using core::Result;

namespace {

Result<std::string> value_of_reference(const std::string& name) {
  if (constexpr std::string_view kFile = "file:"; name.starts_with(kFile)) {
    auto content = read_secret_file(name.substr(kFile.size()));
    if (!content) return core::invalid_argument("${" + name + "}: " + content.error().message);
    return content;
  }
  if (name.empty() || !std::ranges::all_of(name, [](unsigned char c) { return std::isalnum(c) || c == '_'; }))
    return core::invalid_argument("a reference is ${NAME} or ${file:PATH}; for a literal ${, write $${");
  const char* value = std::getenv(name.c_str());
  if (!value || !*value)
    return core::invalid_argument("${" + name + "}: the environment variable " + name +
                                  (value ? " is empty" : " is not set"));
  return std::string(value);
}

/// @param encodes_at whether the value of the reference at this position is percent-encoded
Result<std::string> expand_each(std::string_view text, std::vector<std::string>* values, auto encodes_at) {
  std::string out;
  for (std::size_t at = 0; at < text.size();) {
    const auto rest = text.substr(at);
    if (rest.starts_with("$${")) {
      out += "${";
      at += 3;
    } else if (rest.starts_with("${")) {
      const auto close = rest.find('}');
      FLEXI_TRY(auto value, value_of_reference(std::string(close == rest.npos ? "" : rest.substr(2, close - 2))));
      if (encodes_at(at)) value = percent_encode(value);
      if (values) values->push_back(value);
      out += value;
      at += close + 1;
    } else {
      out += text[at++];
    }
  }
  return out;
}

}  // namespace

std::size_t find_outside_references(std::string_view text, std::string_view characters, std::size_t from) {
  for (auto at = from; at < text.size(); ++at) {
    if (characters.find(text[at]) != characters.npos) return at;
    if (text.substr(at).starts_with("${")) at = std::min(text.find('}', at), text.size());
  }
  return text.npos;
}

Result<std::string> expand_references(std::string_view text, std::vector<std::string>* values) {
  return expand_each(text, values, [](std::size_t) { return false; });
}

Result<std::string> expand_address(std::string_view address, std::vector<std::string>* values) {
  const auto parts = split_unexpanded_url(address);
  const auto login = parts.authority_offset();
  const auto query = std::min(parts.origin.size() + parts.path.size(), find_option_fragment(address));
  return expand_each(address, values,
                     [&](std::size_t at) { return (at >= login && at < login + parts.login.size()) || at > query; });
}

std::string name_of_address(std::string_view address) {
  const auto parts = split_unexpanded_url(address.substr(0, find_option_fragment(address)));
  return parts.origin_without_login().append(parts.path);
}

}  // namespace flexi::runtime
