// SPDX-License-Identifier: Apache-2.0
#include "runtime/url/address_secrets.hpp"

#include <algorithm>
#include <cctype>

#include "runtime/config/masked_template.hpp"
#include "runtime/config/references.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/url/option_fragment.hpp"
#include "runtime/url/url_login.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::runtime {

namespace {

bool looks_like_token(std::string_view text) {
  constexpr std::size_t kMinTokenBytes = 16;
  return text.size() >= kMinTokenBytes &&
         std::any_of(text.begin(), text.end(), [](unsigned char c) { return std::isdigit(c) || std::isupper(c); });
}

bool names_credential(std::string_view parameter) {
  constexpr std::string_view kWords[] = {"auth", "code", "credential", "jwt", "key",
                                         "pass", "pwd",  "secret",     "sig", "token"};
  const auto name = in_lower_case(parameter);
  return std::any_of(std::begin(kWords), std::end(kWords), [&name](auto word) { return name.contains(word); });
}

/// Any option of a driver may be a secret, or hold one.
std::string mask_driver_options(std::string_view address) {
  auto at = std::min(address.find('?'), address.size());
  auto masked = without_login(address.substr(0, at));
  while (at < address.size()) {
    const auto option = address.substr(at, find_outside_references(address, "&", at + 1) - at);
    const auto prefix = option.substr(0, std::max<std::size_t>(option.find('=') + 1, 1));
    const auto name = prefix.substr(1), value = option.substr(prefix.size());
    const bool is_shown = is_reference(value) || name == "table=" || name == "schema=" || name == "query=";
    masked.append(prefix).append(is_shown ? value : "***");
    at += option.size();
  }
  return masked;
}

std::string mask_plain_address(std::string_view address, std::vector<std::string>* secrets) {
  const auto parts = split_unexpanded_url(address);
  const auto scheme = in_lower_case(parts.scheme);
  if (scheme == "adbc") return mask_driver_options(address);
  if (!parts.has_authority || !(scheme.starts_with("http") || scheme.starts_with("ws"))) return without_login(address);
  std::string masked(parts.origin);
  auto at = masked.size();
  while (at < address.size()) {
    const bool in_query = address[at] != '/';
    const auto end = std::min(find_outside_references(address, in_query ? "&" : "/?", at + 1), address.size());
    const auto equals = in_query ? address.find('=', at) : address.npos;
    const auto start = (equals < end ? equals : at) + 1;
    const auto prefix = address.substr(at, start - at), value = address.substr(start, end - start);
    const bool is_secret = !is_reference(value) && (names_credential(prefix) || looks_like_token(value));
    masked.append(prefix).append(is_secret ? "***" : value);
    if (is_secret && secrets) secrets->emplace_back(value);
    at = end;
  }
  return without_login(masked);
}

std::string mask_option_fragment(std::string_view fragment) {
  std::string masked;
  while (!fragment.empty()) {
    const auto option = fragment.substr(0, find_outside_references(fragment, "&", 1));
    const auto prefix = option.substr(0, option.find('=') + 1), value = option.substr(prefix.size());
    const bool is_secret =
        (prefix.contains("header") || prefix.ends_with("secret=") || prefix.ends_with("body=")) && !is_reference(value);
    masked.append(prefix).append(is_secret                  ? "***"
                                 : prefix.ends_with("url=") ? mask_plain_address(value, nullptr)
                                                            : value);
    fragment.remove_prefix(option.size());
  }
  return masked;
}

}  // namespace

std::string mask_secrets(std::string_view address, std::vector<std::string>* secrets) {
  const MaskedTemplate masked(address);
  const auto fragment = std::min(find_option_fragment(masked.text), masked.text.size());
  return masked.unmask(mask_plain_address(masked.text.substr(0, fragment), secrets) +
                       mask_option_fragment(masked.text.substr(fragment)));
}

std::string with_password_references(std::string address, const std::string& prefix) {
  const auto replace = [&](std::size_t begin, std::size_t size, const char* name) {
    if (!is_reference(address.substr(begin, size))) address.replace(begin, size, "${" + prefix + name + "}");
  };
  if (const auto password = split_unexpanded_url(address).password; !password.empty())
    replace(static_cast<std::size_t>(password.data() - address.data()), password.size(), "_PASSWORD");
  for (const auto& [option, name] : {std::pair("password=", "_KEY_PASSWORD"), {"properties=", "_AUTH_PROPERTIES"}}) {
    const auto at = in_lower_case(address).find(option);
    if (at == address.npos) continue;
    const auto value = address.find('=', at) + 1;
    replace(value, address.find('&', at) - value, name);
  }
  return address;
}

}  // namespace flexi::runtime
