// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/adapters/http_source.hpp"

#include <algorithm>
#include <optional>

#include "apps/flows/adapters/oauth_token.hpp"
#include "apps/flows/adapters/webhook_client.hpp"
#include "connectors/http/api_source.hpp"
#include "connectors/http/position.hpp"
#include "drivers/endpoint/endpoint_tls.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/net/address.hpp"
#include "runtime/text/json.hpp"
#include "services/broker/custom_action_options.hpp"
#include "transports/http/client_address.hpp"

namespace flexi::apps {

using core::Result;

namespace {

struct HttpSourceOptions {
  connectors::http::Options reading{};
  connectors::http::SyncOptions sync{};
  std::chrono::milliseconds timeout = std::chrono::seconds(30);
  drivers::EndpointTls tls{};
  services::broker::DestinationOptions login{};

  void describe(runtime::OptionVisitor& v) {
    reading.describe(v);
    sync.describe(v);
    v.field("timeout", timeout, "How long the server may be silent", {.least = 100, .most = std::chrono::minutes(10)});
    v.group("oauth", "OAuth 2 client credentials", login.oauth);
    tls.describe(v);
  }

  Result<void> read(drivers::Endpoint from) {
    constexpr std::string_view kHeader = "header.";
    for (auto& [name, value] : from.options) {
      // Their references are already expanded, and resolve_webhook() must not do so again.
      if (name.starts_with(kHeader) || name.starts_with("oauth."))
        for (auto at = value.find("${"); at != value.npos; at = value.find("${", at + 3)) value.insert(at, "$");
      if (name.starts_with(kHeader)) login.headers.emplace_back(name.substr(kHeader.size()), value);
    }
    std::erase_if(from.options, [kHeader](auto& option) {
      return option.first.starts_with('?') || option.first.starts_with(kHeader) ||
             connectors::http::is_child_option(option.first);
    });
    return from.read_options([this](runtime::OptionVisitor& v) { describe(v); });
  }
};

Result<void> require_public_address(const std::string& ip) {
  boost::system::error_code failed;
  if (const auto address = boost::asio::ip::make_address(ip, failed); !failed && transports::http::is_public(address))
    return core::ok();
  return core::permission_denied(ip + " is not a public address, and the action has public_only");
}

void add_default_header(drivers::http::Headers& headers, const char* name, const char* value) {
  const auto is_named = [name](auto& header) {
    return runtime::in_lower_case(header.first) == runtime::in_lower_case(name);
  };
  if (std::ranges::none_of(headers, is_named)) headers.emplace_back(name, value);
}

class GuardedApi final : public connectors::http::Api {
 public:
  GuardedApi(ResolvedWebhook resolved, const HttpSourceOptions& options)
      : resolved_(std::move(resolved)),
        client_({.tls = options.tls.files,
                 .idle_timeout = options.timeout,
                 .check_address = options.login.public_only ? require_public_address : nullptr}) {
    if (!resolved_.oauth.token_url.empty()) token_.emplace(nullptr, resolved_.oauth);
  }

  const std::string& url() const override { return resolved_.address.url; }

  Result<std::string_view> read() override { return client_.read(); }
  std::chrono::steady_clock::time_point& not_before() override { return not_before_; }

  Result<drivers::http::Response> send(drivers::http::Request request, Sending sending) override {
    auto& headers = request.headers;
    if (sending.has_login)
      headers.insert(headers.end(), resolved_.options.headers.begin(), resolved_.options.headers.end());
    add_default_header(headers, "Accept", "application/json, */*;q=0.8");
    if (!request.body.empty())
      add_default_header(headers, "Content-Type",
                         runtime::is_json(request.body) ? "application/json" : "application/x-www-form-urlencoded");
    if (token_ && sending.has_login) {
      FLEXI_TRY(token_->refresh_with([&](const std::string& form) { return post_form(form, request.cancelled); }));
      headers.emplace_back("Authorization", "Bearer " + token_->value());
    }
    FLEXI_TRY(auto response, sending.streams ? client_.open(std::move(request)) : client_.send(std::move(request)));
    if (token_ && (response.status == 401 || response.status == 403)) token_->discard(token_->value());
    if (!response.ok()) response.body = hide_secrets(std::move(response.body));
    return response;
  }

  std::string hide_secrets(std::string text) const override {
    return SecretValues{{token_ ? token_->value() : ""}}.hide(resolved_.address.secrets.hide(std::move(text)));
  }

 private:
  Result<core::Reply> post_form(const std::string& form, const std::function<bool()>& cancelled) {
    auto headers = resolved_.oauth.headers();
    headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
    FLEXI_TRY(auto response, client_.send({.method = "POST",
                                           .url = resolved_.oauth.token_url,
                                           .headers = headers,
                                           .body = form,
                                           .cancelled = cancelled}));
    if (!response.ok())
      return core::unavailable("its server answered " + std::to_string(response.status), response.body);
    return core::Reply{.data = std::move(response.body)};
  }

  ResolvedWebhook resolved_;
  drivers::http::Client client_;
  std::optional<OAuthToken> token_;
  std::chrono::steady_clock::time_point not_before_{};
};

Result<std::unique_ptr<connectors::http::Api>> make_guarded_api(const std::string& url, const std::string& scheme,
                                                                const HttpSourceOptions& options) {
  if (options.login.public_only && !(options.tls.files.ca_file + options.tls.files.key_file).empty())
    return core::invalid_argument("with public_only, an address must not name this machine's files");
  if (const auto problem = options.tls.problem(scheme == "https"); !problem.empty())
    return core::invalid_argument(problem);
  if (const auto& oauth = options.login.oauth;
      oauth.token_url.empty() != oauth.client_id.empty() || oauth.token_url.empty() != oauth.client_secret.empty())
    return core::invalid_argument("oauth requires token_url, client_id and client_secret");
  FLEXI_TRY(auto resolved, resolve_webhook(url, options.login));
  if (resolved.address.url.contains('#'))
    return core::invalid_argument("what follows # must be options, as in #every=1m (for a literal #, write %23)");
  if (!runtime::net::parse_url(resolved.address.url, scheme, 1))
    return core::invalid_argument("is not a valid URL: check its host and port, and percent-encode its path and query");
  return std::unique_ptr<connectors::http::Api>(std::make_unique<GuardedApi>(std::move(resolved), options));
}

bool is_read_once(const drivers::Endpoint& from) {
  auto own = from;
  std::erase_if(own.options, [](auto& option) { return option.first != "every"; });
  HttpSourceOptions options;
  return options.read(own) && !options.reading.polls();
}

/// An Endpoint lacks the exact URL, so this factory serves only Endpoint::inspect.
Result<std::unique_ptr<core::Source>> inspect_http_options(const drivers::Endpoint& from) {
  FLEXI_TRY(HttpSourceOptions().read(from));
  return core::internal("an HTTP source is made by make_http_source()");
}

const connectors::Guarantee kHttpSourceGuarantee{
    .delivery = "an API: once, if its pages are stable; a hook: once per delivery id",
    .conditions = {
        "A restart resumes at its page. A poll skips the messages of the previous poll, by content; beyond 20,000 they "
        "may repeat, with a warning.",
        "Items that move between pages during a poll may repeat, or be missed until the next. `id=FIELD` drops "
        "repeats, and makes a changed item a dead letter.",
        "A hook answers 200 once the message is on disk. Each repeated `GET` is a new message, unless it has an "
        "`Idempotency-Key`.",
    }};

const connectors::Guarantee kHttpDestinationGuarantee{
    .delivery = "at least once, under one id",
    .conditions = {
        "Messages with the same key are sent one at a time, and others concurrently. With `ordered` or `batch`, all "
        "are sent in order.",
    }};

}  // namespace

const connectors::Connector kHttpConnector{
    .schemes = {"http", "https"},
    .source = inspect_http_options,
    .position = connectors::Connector::Position::checkpoint,
    .describe_checkpoint = connectors::http::describe_checkpoint,
    .can_peek = true,
    .is_finite = is_read_once,
    .summary = "An HTTP API, read once or polled; options and header.NAME follow a #",
    .example = "https://api.example.com/orders?status=paid#items=$.items&every=1m",
    .order = "a source: kept; a webhook or service: per key",
    .as_source = kHttpSourceGuarantee,
    .as_destination = kHttpDestinationGuarantee};

Result<std::unique_ptr<core::Source>> make_http_source(const runtime::NamedAddress& entry,
                                                       const drivers::Endpoint& from, bool public_only) {
  for (const auto& [key, value] : entry.settings)
    if (!key.starts_with("oauth."))
      return from.wrong(key + " is an unknown key: the keys are name, url, renamed_from, headers and oauth, and "
                              "options follow a # in the url");
  auto login = services::broker::DestinationOptions::of(entry, {});
  if (!login) return from.wrong(login.error().message);
  HttpSourceOptions options{.login = std::move(login).value()};
  options.login.public_only = public_only;
  FLEXI_TRY(options.read(from));
  if (const auto compiled = options.reading.compile(); !compiled) return from.wrong(compiled.error().message);
  if (const auto compiled = options.sync.compile(from, options.reading); !compiled)
    return from.wrong(compiled.error().message);
  auto api = make_guarded_api(entry.url, from.scheme, options);
  if (!api) return from.wrong(api.error().message);
  auto source =
      std::make_unique<connectors::http::ApiSource>(from.name, options.reading, options.sync, std::move(api).value());
  FLEXI_TRY(from.peek || !options.sync.is_used() ? source->begin() : core::ok());
  return std::unique_ptr<core::Source>(std::move(source));
}

}  // namespace flexi::apps
