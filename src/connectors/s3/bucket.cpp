// SPDX-License-Identifier: Apache-2.0
#include "connectors/s3/bucket.hpp"

#include <algorithm>
#include <cctype>
#include <string_view>

#include "connectors/s3/credentials.hpp"
#include "connectors/s3/xml.hpp"
#include "core/destination.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::connectors::s3 {

using core::ErrorKind;
using core::Result;
using drivers::http::Client;
using drivers::http::Response;

namespace {

constexpr std::chrono::seconds kIdleTimeout{60}, kCredentialsLifetime{120};

struct KnownError {
  std::string_view code;
  ErrorKind kind;
  const char* remedy;
};
constexpr KnownError kKnownErrors[] = {
    {.code = "InvalidAccessKeyId",
     .kind = ErrorKind::unauthenticated,
     .remedy = "check the key's id, and the endpoint"},
    {.code = "SignatureDoesNotMatch", .kind = ErrorKind::unauthenticated, .remedy = "check the secret key"},
    {.code = "ExpiredToken", .kind = ErrorKind::unauthenticated, .remedy = "renew the credentials"},
    {.code = "InvalidToken", .kind = ErrorKind::unauthenticated, .remedy = "check the session token"},
    {.code = "RequestTimeTooSkewed", .kind = ErrorKind::unauthenticated, .remedy = "correct this machine's clock"},
    {.code = "NoSuchBucket", .kind = ErrorKind::not_found, .remedy = "create the bucket, or correct its name"},
    {.code = "InvalidObjectState",
     .kind = ErrorKind::permission_denied,
     .remedy = "restore the object from the archive"},
    {.code = "RequestTimeout", .kind = ErrorKind::unavailable, .remedy = "the connection is too slow"},
};

}  // namespace

std::string error_code(const Response& response) { return response.ok() ? "" : element_text(response.body, "Code"); }

std::unique_ptr<Client> Bucket::make_client() const {
  return std::make_unique<Client>(drivers::http::ClientOptions{.tls = address_.tls.files,
                                                               .idle_timeout = kIdleTimeout});
}

Result<Credentials> Bucket::credentials(const Cancelled& cancelled) {
  const std::lock_guard lock(mutex_);
  if (const auto now = std::chrono::steady_clock::now(); now >= reload_at_) {
    FLEXI_TRY(credentials_, load_credentials(address_, cancelled));
    reload_at_ = now + kCredentialsLifetime;
  }
  return credentials_;
}

Result<Response> Bucket::send_signed(Client& client, Call call) {
  FLEXI_TRY(const auto login, credentials(call.cancelled));
  CanonicalRequest canonical{.method = call.method,
                             .path = address_.path,
                             .query = canonical_query(call.query),
                             .headers = std::move(call.headers)};
  if (!call.key.empty() || canonical.path.empty()) canonical.path += "/" + runtime::percent_encode(call.key, "/");
  canonical.headers["host"] = address_.host;
  sign(canonical, login, address_.region,
       std::chrono::time_point_cast<core::Timestamp::duration>(std::chrono::system_clock::now()));
  drivers::http::Request request{
      .method = call.method,
      .url = address_.scheme + address_.host + canonical.path + (canonical.query.empty() ? "" : "?") + canonical.query,
      .headers = {canonical.headers.begin(), canonical.headers.end()},
      .body_reader = std::move(call.body),
      .cancelled = std::move(call.cancelled)};
  return call.streams ? client.open(std::move(request)) : client.send(std::move(request));
}

Result<Response> Bucket::send(Client& client, Call call) {
  const bool has_deadline = !call.cancelled, writes = call.method != "GET";
  if (has_deadline)
    call.cancelled = [end = std::chrono::steady_clock::now() + core::Destination::kTimeout] {
      return std::chrono::steady_clock::now() > end;
    };
  auto response = send_signed(client, std::move(call));
  if (!response) {
    auto& error = response.error();
    if (has_deadline && error.kind == ErrorKind::cancelled)
      error = core::deadline_exceeded(address_.host + " did not answer in time");
    if (!writes) error.sent = core::Sent::no;
    error.message.insert(0, address_.name + ": ");
  } else if (!response.value().ok() && error_of(response.value(), {}).kind == ErrorKind::unauthenticated) {
    const std::lock_guard lock(mutex_);
    reload_at_ = {};
  }
  return response;
}

Result<Response> Bucket::inspect(Client& client, const std::string& key, Cancelled cancelled) {
  return send(client, {.key = key, .headers = {{"range", "bytes=0-0"}}, .cancelled = std::move(cancelled)});
}

core::Error Bucket::error_of(const Response& response, const std::string& permission, const std::string& name) const {
  constexpr std::size_t kMaxReasonBytes = 400;
  const auto code = error_code(response);
  const auto* known = std::ranges::find(kKnownErrors, code, &KnownError::code);
  std::string region(response.header("x-amz-bucket-region"));
  if (region.empty()) region = element_text(response.body, "Region");

  // The rest of the body may repeat the request, with its session token.
  auto reason = code.empty() ? "" : (code + ": " + element_text(response.body, "Message")).substr(0, kMaxReasonBytes);
  if (known != std::end(kKnownErrors)) reason = code + " (" + known->remedy + ")";
  else if (code == "AccessDenied") reason += " (it needs the permission " + permission + ")";
  else if (!region.empty() && region != address_.region && response.status <= 400)
    reason = "the bucket is in another region: add region=" + region;
  std::ranges::replace_if(reason, [](unsigned char c) { return !std::isprint(c); }, '?');

  auto error = response.error(reason);
  if (known != std::end(kKnownErrors)) error.kind = known->kind;
  if (error.declined) error.sent = core::Sent::no;
  error.message.insert(0, (name.empty() ? address_.name : name) + ": ");
  return error;
}

}  // namespace flexi::connectors::s3
