// SPDX-License-Identifier: Apache-2.0
#include "transports/http/signature.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <charconv>
#include <initializer_list>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/base64.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/text/lists.hpp"

namespace flexi::transports::http {

using core::Result;

namespace {

constexpr std::time_t kTolerance = 5 * 60;  // Stripe's, Slack's and Standard Webhooks' alike

std::string hmac(const EVP_MD* hash, std::string_view key, std::initializer_list<std::string_view> parts) {
  std::string text;
  for (auto part : parts) text += part;
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  HMAC(hash, key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()), text.size(),
       reinterpret_cast<unsigned char*>(digest.data()), &size);
  digest.resize(size);
  return digest;
}

std::string hmac_sha256(std::string_view key, std::initializer_list<std::string_view> parts) {
  return hmac(EVP_sha256(), key, parts);
}

/// How long a signature is, everybody knows; what stands in it, nobody learns from the time this takes.
bool is_same(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

core::Error missing(std::string_view header) {
  return core::unauthenticated("the header " + std::string(header) +
                               " is missing: check that the sender has the secret configured");
}

core::Error does_not_fit(std::string_view header) {
  return core::unauthenticated(
      "the signature in " + std::string(header) +
      " does not match: check that both sides have the same secret, and that the body is unmodified");
}

enum class Future { refused, taken };

Result<void> check_time(std::string_view timestamp, std::time_t now, Future future) {
  std::time_t sent = 0;
  const auto [end, ec] = std::from_chars(timestamp.data(), timestamp.data() + timestamp.size(), sent);
  if (ec != std::errc() || end != timestamp.data() + timestamp.size() || sent < 0)
    return core::unauthenticated("the signature's time stamp must be seconds since 1970");
  if (sent >= now - kTolerance && (sent <= now + kTolerance || future == Future::taken)) return core::ok();
  return core::unauthenticated("the signature's time stamp is more than 5 minutes from the current time: the request "
                               "was replayed, or a clock is wrong");
}

/// @param expected of a key, what the signature must be
/// @param given    all that the header has: while a secret is changed, some providers sign with both
bool fits_one(const std::vector<std::string>& keys, const std::vector<std::string_view>& given, auto expected) {
  bool fits = false;
  for (auto& key : keys) {
    const std::string wanted = expected(key);
    for (auto signature : given) fits |= is_same(signature, wanted);
  }
  return fits;
}

/// GitHub signs the body alone.
Result<void> check_github(const std::vector<std::string>& keys, const HeaderOf& header, std::string_view body) {
  constexpr std::string_view kName = "X-Hub-Signature-256";
  const auto given = header(kName);
  if (given.empty()) return missing(kName);
  if (!fits_one(keys, {given}, [body](auto& key) { return "sha256=" + runtime::to_hex(hmac_sha256(key, {body})); }))
    return does_not_fit(kName);
  return core::ok();
}

/// Stripe signs "<time>.<body>": "t=<time>,v1=<hex>,v1=<hex>". A clock of ours that is late does no harm.
Result<void> check_stripe(const std::vector<std::string>& keys, const HeaderOf& header, std::string_view body,
                          std::time_t now) {
  constexpr std::string_view kName = "Stripe-Signature";
  const auto list = header(kName);
  if (list.empty()) return missing(kName);
  std::string_view timestamp;
  std::vector<std::string_view> given;
  for (const auto part : runtime::split(list, ", ")) {
    if (part.starts_with("t=")) timestamp = part.substr(2);
    if (part.starts_with("v1=")) given.push_back(part.substr(3));
  }
  if (!fits_one(keys, given, [&](auto& key) { return runtime::to_hex(hmac_sha256(key, {timestamp, ".", body})); }))
    return does_not_fit(kName);
  return check_time(timestamp, now, Future::taken);
}

/// Slack signs "v0:<time>:<body>".
Result<void> check_slack(const std::vector<std::string>& keys, const HeaderOf& header, std::string_view body,
                         std::time_t now) {
  constexpr std::string_view kName = "X-Slack-Signature";
  const auto given = header(kName), timestamp = header("X-Slack-Request-Timestamp");
  if (given.empty()) return missing(kName);
  if (!fits_one(keys, {given},
                [&](auto& key) { return "v0=" + runtime::to_hex(hmac_sha256(key, {"v0:", timestamp, ":", body})); }))
    return does_not_fit(kName);
  return check_time(timestamp, now, Future::refused);
}

std::string standard_signature(std::string_view key, std::string_view id, std::string_view timestamp,
                               std::string_view body) {
  return "v1," + runtime::base64_encode(hmac_sha256(key, {id, ".", timestamp, ".", body}));
}

/// Standard Webhooks sign "<id>.<time>.<body>".
Result<void> check_standard(const std::vector<std::string>& keys, const HeaderOf& header, std::string_view body,
                            std::time_t now) {
  constexpr std::string_view kName = "webhook-signature";
  const auto list = standard_header(header, "signature"), id = standard_header(header, "id"),
             timestamp = standard_header(header, "timestamp");
  if (list.empty()) return missing(kName);
  if (id.empty()) return missing("webhook-id");
  // What is signed could else be read as another id, time and body.
  // Source: Standard Webhooks, "Signature scheme"
  if (id.contains('.')) return core::unauthenticated("webhook-id must not contain a dot");
  std::vector<std::string_view> given;
  given = runtime::split(list, " ");
  if (!fits_one(keys, given, [&](auto& key) { return standard_signature(key, id, timestamp, body); }))
    return does_not_fit(kName);
  return check_time(timestamp, now, Future::refused);
}

Result<void> check_hmac(const HmacScheme& scheme, const std::vector<std::string>& keys, const HeaderOf& header,
                        std::string_view body) {
  const auto given = header(scheme.header);
  if (given.empty()) return missing(scheme.header);
  const bool is_hex = scheme.encoding == "hex";
  const auto signature = given.substr(std::min(scheme.prefix.size(), given.size()));
  const auto expected = [&](auto& key) {
    const auto digest = hmac(EVP_get_digestbyname(scheme.algorithm.c_str()), key, {body});
    return is_hex ? runtime::to_hex(digest) : runtime::base64_encode(digest);
  };
  if (!given.starts_with(scheme.prefix) ||
      !fits_one(keys, {is_hex ? runtime::in_lower_case(signature) : std::string(signature)}, expected))
    return does_not_fit(scheme.header);
  return core::ok();
}

}  // namespace

std::string_view standard_header(const HeaderOf& header, const std::string& part) {
  return header((header("webhook-signature").empty() && !header("svix-signature").empty() ? "svix-" : "webhook-") +
                part);
}

std::string sign_standard(const std::vector<std::string>& keys, std::string_view id, std::string_view timestamp,
                          std::string_view body) {
  std::string list;
  for (auto& key : keys) list.append(list.empty() ? "" : " ").append(standard_signature(key, id, timestamp, body));
  return list;
}

Result<void> check_signature(HookKind kind, const std::vector<std::string>& keys, const HeaderOf& header,
                             std::string_view body, std::time_t now, const HmacScheme& scheme) {
  switch (kind) {
    case HookKind::hmac: return check_hmac(scheme, keys, header, body);
    case HookKind::github: return check_github(keys, header, body);
    case HookKind::stripe: return check_stripe(keys, header, body, now);
    case HookKind::slack: return check_slack(keys, header, body, now);
    case HookKind::standard: return check_standard(keys, header, body, now);
    case HookKind::open: return core::ok();
  }
  return core::internal("internal error", "unknown kind of hook");
}

}  // namespace flexi::transports::http
