// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/provider_options.hpp"

#include <algorithm>

#include "runtime/url/url_parts.hpp"

namespace flexi::services::authentication {

bool is_secure_url(std::string_view url) {
  const auto parts = runtime::split_url(url);
  const auto host = runtime::split_host_port(parts.hosts).host;
  const bool is_plain = std::ranges::all_of(url, [](char c) { return c > ' ' && c < 0x7f && c != '#' && c != '\\'; });
  const bool is_local = host == "localhost" || host == "127.0.0.1" || host == "::1";
  return is_plain && !host.empty() && parts.login.empty() &&
         (url.starts_with("https://") || (url.starts_with("http://") && is_local));
}

void ProviderOptions::describe(runtime::OptionVisitor& visitor) {
  visitor.field("issuer", issuer, "Its issuer, exactly as in its discovery document (docs/guides/providers.md)");
  visitor.field("client_id", client_id, "The id under which your application is registered there");
  visitor.field("client_secret", client_secret, "That client's secret; empty for a public client", {.secret = true});
  visitor.field("return_urls", return_urls, "Your pages to which it may send users back, as registered there");
  visitor
      .field("trust_email", trust_email,
             "Accept a new user's address without the claim email_verified; only for a directory that you administer");
}

runtime::Problems ProviderOptions::validate() const {
  runtime::Problems problems;
  const auto is_usable = [](const std::string& url) { return is_secure_url(url) && !url.contains('?'); };
  if (!is_usable(issuer))
    problems.push_back({"issuer", "must be an https:// address without a query, such as https://accounts.google.com"});
  if (client_id.empty()) problems.push_back({"client_id", "is required"});
  const auto is_page = [&is_usable](const std::string& url) {
    return is_usable(url) && !runtime::split_url(url).path.empty();
  };
  if (return_urls.empty() || !std::ranges::all_of(return_urls, is_page))
    problems.push_back({"return_urls", "must list https:// addresses with a path and without a query, such as "
                                       "https://shop.example.com/login; http:// is only for localhost"});
  return problems;
}

}  // namespace flexi::services::authentication
