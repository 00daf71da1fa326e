// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/provider_client.hpp"

#include "runtime/text/json.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/query.hpp"
#include "services/authentication/secrets.hpp"

namespace flexi::services::authentication {

using core::awaitable, core::CallContext, core::Result;

namespace {

constexpr std::chrono::seconds kProviderTimeout(8);
constexpr std::chrono::hours kMetadataLifetime(1);

std::string derived_secret(const ProviderFlow& flow, std::string_view purpose) {
  return base64url(sha256(std::string(purpose) + " " + flow.return_url + " " + flow.login_token));
}

/// Empty if it is absent, or no text.
std::string text_member(const std::string& json, std::string_view name) {
  const auto object = runtime::JsonObject::parse(json);
  if (!object) return {};
  const auto text = object.value().required_string(name);
  return text ? text.value() : std::string();
}

std::string response_parameter(std::string_view url, std::string_view name) {
  return runtime::form_decode(runtime::find_parameter(url, name).value_or(""));
}

/// An error's name, such as access_denied. Anything else may be a stranger's text.
std::string error_name(const std::string& text) {
  const bool is_name =
      !text.empty() && text.size() <= 40 && text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") == text.npos;
  return is_name ? text : "no reason";
}

core::Error provider_unavailable(std::string detail) {
  return core::unavailable("the provider is not available: try again later", std::move(detail));
}

/// A full queue or a time-out is the provider's fault, and must not look like this service's.
template <class T>
Result<T> blaming_provider(Result<T> result) {
  if (result || result.error().kind == core::ErrorKind::unauthenticated ||
      result.error().kind == core::ErrorKind::unavailable)
    return result;
  return provider_unavailable(result.error().message);
}

}  // namespace

Result<std::string> ProviderClient::fetch(const WebRequest& request, const CallContext& context) const {
  auto response = send_(request, context);
  if (!response) return provider_unavailable(request.url + ": " + response.error().message);
  auto& [status, body] = response.value();
  if (status == 200) return std::move(body);
  const auto reason = error_name(text_member(body, "error"));
  if (!request.form.empty() && (status == 400 || status == 401))
    return core::unauthenticated("the provider refused the code (" + reason + ")");
  return provider_unavailable(request.url + " answered " + std::to_string(status));
}

Result<ProviderClient::Known> ProviderClient::discover(const CallContext& context) {
  const auto& issuer = options_.issuer;
  FLEXI_TRY(const auto document,
            fetch({.url = issuer + (issuer.ends_with('/') ? "" : "/") + ".well-known/openid-configuration"}, context));
  if (const auto named = text_member(document, "issuer"); named != issuer)
    return provider_unavailable("its discovery document has the issuer \"" + named.substr(0, 200) +
                                "\", which must equal the setting");
  Metadata read{.authorization_url = text_member(document, "authorization_endpoint"),
                .token_url = text_member(document, "token_endpoint"),
                .keys_url = text_member(document, "jwks_uri"),
                .userinfo_url = text_member(document, "userinfo_endpoint")};
  if (!is_secure_url(read.authorization_url) || !is_secure_url(read.token_url) || !is_secure_url(read.keys_url))
    return provider_unavailable("its discovery document lacks an endpoint, or has one without HTTPS");
  const auto methods = runtime::text_of_field(document, "token_endpoint_auth_methods_supported");
  read.takes_basic = methods.empty() || methods.contains("client_secret_basic");
  read.sends_issuer = runtime::text_of_field(document, "authorization_response_iss_parameter_supported") == "true";
  FLEXI_TRY(const auto keys, fetch({.url = read.keys_url}, context));
  read.keys = read_provider_keys(keys);
  read.expires_at = CallContext::Clock::now() + kMetadataLifetime;
  const std::lock_guard lock(mutex_);
  known_ = std::make_shared<const Metadata>(std::move(read));
  return known_;
}

ProviderClient::Known ProviderClient::cached() {
  const std::lock_guard lock(mutex_);
  return known_ && CallContext::Clock::now() < known_->expires_at ? known_ : nullptr;
}

awaitable<Result<ProviderClient::Known>> ProviderClient::metadata(CallContext context) {
  if (auto known = cached()) co_return known;
  auto job = [this, context]() -> Result<Known> {
    if (auto known = cached()) return known;
    return discover(context);
  };
  co_return blaming_provider(co_await pool_.run(std::move(job), context));
}

awaitable<Result<std::string>> ProviderClient::authorization_url(ProviderFlow flow, bool is_fresh,
                                                                 CallContext context) {
  FLEXI_CO_TRY(const auto known, co_await metadata(context.limited_to(kProviderTimeout)));
  auto url = known->authorization_url;
  runtime::append_parameter(url, "response_type", "code");
  runtime::append_parameter(url, "client_id", options_.client_id);
  runtime::append_parameter(url, "redirect_uri", flow.return_url);
  runtime::append_parameter(url, "scope", "openid email profile");
  runtime::append_parameter(url, "state", derived_secret(flow, "state"));
  runtime::append_parameter(url, "nonce", derived_secret(flow, "nonce"));
  runtime::append_parameter(url, "code_challenge", base64url(sha256(derived_secret(flow, "verifier"))));
  runtime::append_parameter(url, "code_challenge_method", "S256");
  if (is_fresh) runtime::append_parameter(url, "max_age", "60");
  co_return url;
}

awaitable<Result<ProviderProfile>> ProviderClient::redeem(ProviderFlow flow, std::string url, CallContext context) {
  if (response_parameter(url, "state") != derived_secret(flow, "state"))
    co_return core::unauthenticated("this login was not started in this browser");
  const auto code = response_parameter(url, "code");
  if (code.empty())
    co_return core::unauthenticated("the provider refused the login (" + error_name(response_parameter(url, "error")) +
                                    ")");
  context = context.limited_to(kProviderTimeout);
  FLEXI_CO_TRY(const auto known, co_await metadata(context));
  // Source: RFC 9207 section 2.4
  const auto issuer = response_parameter(url, "iss");
  if (issuer != options_.issuer && (known->sends_issuer || !issuer.empty()))
    co_return core::unauthenticated("the response is not from this provider");
  auto job = [this, known, flow, code, context] { return exchange(known, flow, code, context); };
  co_return blaming_provider(co_await pool_.run(std::move(job), context));
}

Result<std::string> ProviderClient::request_tokens(const Metadata& known, const ProviderFlow& flow,
                                                   const std::string& code, const CallContext& context) const {
  using runtime::percent_encode;
  WebRequest request{.url = known.token_url,
                     .form = "grant_type=authorization_code&code=" + percent_encode(code) + "&redirect_uri=" +
                             percent_encode(flow.return_url) + "&code_verifier=" + derived_secret(flow, "verifier")};
  const auto id = percent_encode(options_.client_id), secret = percent_encode(options_.client_secret);
  if (secret.empty()) request.form += "&client_id=" + id;
  else if (known.takes_basic) request.authorization = "Basic " + runtime::base64_encode(id + ":" + secret);
  else request.form += "&client_id=" + id + "&client_secret=" + secret;
  return fetch(request, context);
}

Result<ProviderProfile> ProviderClient::exchange(Known known, const ProviderFlow& flow, const std::string& code,
                                                 const CallContext& context) {
  FLEXI_TRY(const auto tokens, request_tokens(*known, flow, code, context));
  const auto id_token = text_member(tokens, "id_token");
  auto claims = verify_id_token(id_token, known->keys);
  if (!claims) {  // it may have a new key
    FLEXI_TRY(known, discover(context));
    claims = verify_id_token(id_token, known->keys);
  }
  if (!claims) return claims.error();
  const auto nonce = derived_secret(flow, "nonce");
  FLEXI_TRY(auto profile, check_id_claims(claims.value(), {options_.issuer, options_.client_id, nonce},
                                          std::chrono::system_clock::now()));
  const bool is_complete = !profile.email.empty() && (profile.has_email_verified || options_.trust_email);
  if (is_complete || !is_secure_url(known->userinfo_url)) return profile;

  // Only a sign-up needs the address, so other logins succeed without it. Source: OpenID Connect Core 1.0 section 5.3.2
  const auto userinfo =
      fetch({.url = known->userinfo_url, .authorization = "Bearer " + text_member(tokens, "access_token")}, context);
  const auto fuller = userinfo ? ProviderProfile::of(userinfo.value()) : ProviderProfile();
  if (fuller.subject != profile.subject || fuller.email.empty()) return profile;
  // The address and its confirmation come from one source, so that one address is not confirmed by another's claim.
  profile.email = fuller.email;
  profile.is_email_verified = fuller.is_email_verified;
  if (profile.first_name.empty()) profile.first_name = fuller.first_name;
  if (profile.last_name.empty()) profile.last_name = fuller.last_name;
  return profile;
}

}  // namespace flexi::services::authentication
