// SPDX-License-Identifier: Apache-2.0
#include "connectors/s3/credentials.hpp"

#include <string>
#include <utility>

#include "connectors/s3/profile.hpp"
#include "connectors/s3/xml.hpp"
#include "drivers/http/client.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json_members.hpp"
#include "runtime/text/text_file.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::connectors::s3 {

using core::Result;

namespace {

/// @return the body of a successful response
using Ask = std::function<Result<std::string>(drivers::http::Request)>;

Credentials credentials_in(const std::string& json) {
  Credentials credentials;
  runtime::JsonMembers object;
  if (!object.parse(json)) return credentials;
  for (const auto& member : object.members()) {
    if (member.name == "AccessKeyId") credentials.key_id = member.text;
    if (member.name == "SecretAccessKey") credentials.secret = member.text;
    if (member.name == "Token") credentials.session_token = member.text;
  }
  return credentials;
}

/// IMDSv2.
Result<Credentials> of_instance(const Ask& ask) {
  auto base = variable("AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://169.254.169.254");
  if (base.ends_with('/')) base.pop_back();
  FLEXI_TRY(const auto token, (ask({.method = "PUT",
                                    .url = base + "/latest/api/token",
                                    .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "60"}}})));
  drivers::http::Request request{.url = base + "/latest/meta-data/iam/security-credentials/",
                                 .headers = {{"x-aws-ec2-metadata-token", token}}};
  FLEXI_TRY(const auto role, ask(request));
  request.url += runtime::percent_encode(runtime::trimmed(role), "+=,@");
  FLEXI_TRY(const auto json, ask(request));
  return credentials_in(json);
}

Result<Credentials> of_container(const std::string& url, const Ask& ask) {
  auto token = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  if (const auto file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty()) {
    FLEXI_TRY(token, runtime::read_secret_file(file));
  }
  drivers::http::Request request{.url = url};
  if (!token.empty()) request.headers.emplace_back("authorization", token);
  FLEXI_TRY(const auto json, ask(request));
  return credentials_in(json);
}

Result<Credentials> of_web_identity(const std::string& token_file, const std::string& region, const Ask& ask) {
  FLEXI_TRY(const auto token, runtime::read_secret_file(token_file));
  const auto form =
      canonical_query({{"Action", "AssumeRoleWithWebIdentity"},
                       {"Version", "2011-06-15"},
                       {"RoleArn", variable("AWS_ROLE_ARN")},
                       {"RoleSessionName", variable("AWS_ROLE_SESSION_NAME", "flexiconnect")},
                       {"WebIdentityToken", token}});
  const auto url = variable("AWS_ENDPOINT_URL_STS",
                            variable("AWS_ENDPOINT_URL", "https://sts." + region + "." + amazon_domain(region)));
  FLEXI_TRY(const auto xml, (ask({.method = "POST",
                                  .url = url,
                                  .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                                  .body = form})));
  return Credentials{.key_id = element_text(xml, "AccessKeyId"),
                     .secret = element_text(xml, "SecretAccessKey"),
                     .session_token = element_text(xml, "SessionToken")};
}

/// @param origin set to where they come from, for errors
Result<Credentials> find_credentials(const Address& address, const Ask& ask, std::string& origin) {
  origin = "instance metadata";
  if (address.credentials == "instance") return of_instance(ask);

  origin = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
  if (const auto id = variable("AWS_ACCESS_KEY_ID"); address.profile.empty() && !id.empty())
    return Credentials{.key_id = id,
                       .secret = variable("AWS_SECRET_ACCESS_KEY"),
                       .session_token = variable("AWS_SESSION_TOKEN")};

  origin = "the web identity";
  if (const auto file = variable("AWS_WEB_IDENTITY_TOKEN_FILE"); address.profile.empty() && !file.empty())
    return of_web_identity(file, address.region, ask);

  origin = "the profile";
  FLEXI_TRY(auto profile, load_profile(address.profile));
  for (const std::string setting : {"role_arn", "sso_account_id", "credential_process"})
    if (profile.contains(setting))
      return core::unauthenticated(
          setting + " is not supported: set the variables that `aws configure export-credentials --format env` prints");
  if (profile.contains("aws_access_key_id"))
    return Credentials{.key_id = profile["aws_access_key_id"],
                       .secret = profile["aws_secret_access_key"],
                       .session_token = profile["aws_session_token"]};

  origin = "the container's agent";
  if (const auto path = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"); path.starts_with('/'))
    return of_container("http://169.254.170.2" + path, ask);
  if (const auto url = variable("AWS_CONTAINER_CREDENTIALS_FULL_URI"); !url.empty()) return of_container(url, ask);

  origin = "the address, variables or files";
  return core::unauthenticated("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add credentials=instance on EC2, "
                               "or credentials=none for a public bucket");
}

}  // namespace

Result<Credentials> load_credentials(const Address& address, const std::function<bool()>& cancelled) {
  if (address.credentials == "none" || !address.login.key_id.empty()) return address.login;
  drivers::http::Client client({.tls = {.ca_file = variable("AWS_CA_BUNDLE")},
                                .idle_timeout = std::chrono::seconds(3)});
  const auto ask = [&](drivers::http::Request request) -> Result<std::string> {
    request.cancelled = cancelled;
    FLEXI_TRY(auto response, client.send(std::move(request)));
    if (!response.ok()) return response.error(element_text(response.body, "Code"));
    return std::move(response.body);
  };
  std::string origin;
  auto found = find_credentials(address, ask, origin);
  if (found && (found.value().key_id.empty() || found.value().secret.empty()))
    found = core::unauthenticated("the key's id or its secret is missing");
  if (found || found.error().kind == core::ErrorKind::cancelled) return found;
  const auto message = "no credentials from " + origin + ": " + found.error().message;
  return core::is_transient(found.error().kind) ? core::unavailable(message) : core::unauthenticated(message);
}

}  // namespace flexi::connectors::s3
