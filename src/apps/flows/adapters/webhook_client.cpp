// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/adapters/webhook_client.hpp"

#include <algorithm>

#include "apps/flows/adapters/oauth_token.hpp"
#include "apps/flows/addresses/address_template.hpp"
#include "apps/flows/addresses/service_address.hpp"
#include "runtime/config/references.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/net/address.hpp"
#include "runtime/text/text_file.hpp"
#include "runtime/url/url_parts.hpp"
#include "transports/http/client_codec.hpp"

namespace flexi::apps {

using core::Result;
using services::broker::DestinationOptions;
using transports::http::WebhookOptions;

namespace {

Result<void> resolve_headers(const DestinationOptions& options, ResolvedWebhook& resolved) {
  auto& secrets = resolved.address.secrets.values;
  int logins = !resolved.address.authorization.empty() + !options.oauth.token_url.empty();
  for (const auto& [name, written] : options.headers) {
    FLEXI_TRY(const auto value, runtime::expand_references(written, &secrets));
    FLEXI_TRY(transports::http::check_webhook_header(name, value));
    resolved.options.headers.emplace_back(name, value);
    logins += runtime::in_lower_case(name) == "authorization";
    if (const auto last_word = value.substr(value.rfind(' ') + 1);
        last_word.size() >= 8 && runtime::in_lower_case(name) != "content-type")
      secrets.push_back(last_word);
  }
  if (logins > 1)
    return core::invalid_argument("set only one of a login in the address, an Authorization header and oauth");
  if (!resolved.address.authorization.empty())
    resolved.options.headers.emplace_back("Authorization", resolved.address.authorization);
  return core::ok();
}

Result<void> resolve_oauth(ResolvedWebhook& resolved) {
  auto& oauth = resolved.oauth;
  auto& secrets = resolved.address.secrets.values;
  if (oauth.token_url.empty()) return core::ok();
  FLEXI_TRY(oauth.token_url, runtime::expand_address(oauth.token_url, &secrets));
  for (auto* text : {&oauth.client_id, &oauth.client_secret, &oauth.scope, &oauth.audience}) {
    FLEXI_TRY(*text, runtime::expand_references(*text, &secrets));
  }
  secrets.push_back(oauth.client_secret);
  if (!runtime::net::parse_url(oauth.token_url, oauth.token_url.starts_with("https:") ? "https" : "http", 1))
    return core::invalid_argument("oauth.token_url must be an https:// or http:// address without a login");
  return core::ok();
}

class WebhookClient final : public core::Client {
 public:
  WebhookClient(std::unique_ptr<core::Client> http, std::shared_ptr<OAuthToken> token, ServiceAddress address,
                bool forwards)
      : http_(std::move(http)), token_(std::move(token)), url_(std::move(address.url)),
        secrets_(std::move(address.secrets)), forwards_(forwards) {}

  core::awaitable<Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    if (token_)
      if (auto fresh = co_await token_->refresh(context); !fresh) co_return without_secrets(fresh.error(), {});
    const auto used = token_ ? token_->value() : "";
    if (!forwards_) request.origin.clear();
    if (!request.target.empty()) request.target = webhook_request_target(url_, request.target);
    auto result = co_await http_->handle(std::move(request), std::move(context));
    if (result) co_return result;
    if (token_ && (result.error().status == 401 || result.error().status == 403)) token_->discard(used);
    co_return without_secrets(result.error(), used);
  }

  core::awaitable<void> stop(core::StopOptions options) override {
    co_await http_->stop(options);
    if (token_) co_await token_->stop(options);
  }

 private:
  core::Error without_secrets(core::Error error, const std::string& token) const {
    for (auto* text : {&error.message, &error.detail})
      *text = SecretValues{{token}}.hide(secrets_.hide(std::move(*text)));
    return error;
  }

  const std::unique_ptr<core::Client> http_;
  const std::shared_ptr<OAuthToken> token_;
  const std::string url_;
  const SecretValues secrets_;
  const bool forwards_;
};

}  // namespace

Result<ResolvedWebhook> resolve_webhook(const std::string& url, const DestinationOptions& options) {
  if (options.public_only && runtime::has_references(sample_address(url)))
    return core::invalid_argument("with public_only, an address must not have a ${…} reference: whoever sets it could "
                                  "read this machine's secrets");
  FLEXI_TRY(auto address, ServiceAddress::of(url));
  ResolvedWebhook resolved{std::move(address),
                           {runtime::expand_home(options.secret_file), options.public_only, options.method},
                           options.oauth};
  for (char& c : resolved.options.method) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  FLEXI_TRY(resolve_headers(options, resolved));
  FLEXI_TRY(resolve_oauth(resolved));
  return resolved;
}

Result<void> check_webhook(const std::string& url, const DestinationOptions& options) {
  FLEXI_TRY(resolve_webhook(url, options));
  return core::ok();
}

Result<std::unique_ptr<core::Client>> make_webhook_client(const std::string& url, const DestinationOptions& options,
                                                          const ConnectWebhook& connect) {
  FLEXI_TRY(auto resolved, resolve_webhook(url, options));
  std::shared_ptr<OAuthToken> token;
  if (const auto& oauth = resolved.oauth; !oauth.token_url.empty()) {
    FLEXI_TRY(auto server,
              connect(oauth.token_url, {.public_only = options.public_only, .headers = oauth.headers()}, false));
    token = std::make_shared<OAuthToken>(std::move(server), oauth);
    resolved.options.access_token = [token] { return token->value(); };
  }
  const auto name = runtime::name_of_address(sample_address(url));
  const bool hides_host = runtime::has_references(runtime::split_unexpanded_url(name).origin);
  FLEXI_TRY(auto http, connect(resolved.address.url, resolved.options, !hides_host && !name.starts_with("${")));
  return std::unique_ptr<core::Client>(std::make_unique<WebhookClient>(std::move(http), std::move(token),
                                                                       std::move(resolved.address), options.forward));
}

std::string connection_key(const runtime::NamedAddress& entry, const DestinationOptions& options) {
  const auto& oauth = options.oauth;
  std::string key = options.public_only ? "public" : "";
  if (options.retry.attempts > 0) key += " counted";  // see OutageClient
  if (options.forward) key += " forward";
  const auto add = [&key](const std::string& text) {
    const auto expanded = runtime::expand_references(text);
    key += "\n" + (expanded ? expanded.value() : text);
  };
  for (const auto& text : {entry.url, options.secret_file, options.method, oauth.token_url, oauth.client_id,
                           oauth.client_secret, oauth.scope, oauth.audience, oauth.login})
    add(text);
  for (const auto& [name, value] : options.headers) {
    add(name);
    add(value);
  }
  return key;
}

}  // namespace flexi::apps
