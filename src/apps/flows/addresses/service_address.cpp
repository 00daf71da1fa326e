// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/addresses/service_address.hpp"

#include "apps/flows/addresses/address_template.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "drivers/http/client.hpp"
#include "runtime/config/references.hpp"
#include "runtime/url/address_secrets.hpp"
#include "runtime/url/option_fragment.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::apps {

std::string SecretValues::hide(std::string text) const {
  constexpr std::size_t kShortestSecret = 4;
  constexpr std::string_view kMask = "***";
  for (const auto& value : values)
    for (auto at = value.size() < kShortestSecret ? text.npos : text.find(value); at != text.npos;
         at = text.find(value, at + kMask.size()))
      text.replace(at, value.size(), kMask);
  return text;
}

core::Result<ServiceAddress> ServiceAddress::of(const std::string& written) {
  FLEXI_TRY(const auto endpoint, drivers::Endpoint::parse(written));
  ServiceAddress address;
  auto& secrets = address.secrets.values;
  FLEXI_TRY(address.url, runtime::expand_address(sample_address(written), &secrets));
  address.url = address.url.substr(0, runtime::find_option_fragment(address.url));
  runtime::mask_secrets(address.url, &secrets);
  if (!endpoint.scheme.starts_with("http") || (endpoint.user.empty() && endpoint.password.empty())) return address;

  address.authorization = drivers::http::basic_authorization(endpoint.user, endpoint.password);
  secrets.push_back(endpoint.password);
  secrets.push_back(address.authorization.substr(address.authorization.find(' ') + 1));
  const auto parts = runtime::split_url(address.url);
  address.url = parts.origin_without_login().append(parts.target);
  return address;
}

}  // namespace flexi::apps
