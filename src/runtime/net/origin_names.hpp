// SPDX-License-Identifier: Apache-2.0
#pragma once

// The names under which origin() returns parts of an HTTP request.

#include <algorithm>
#include <string>
#include <string_view>

#include "runtime/config/typed_values.hpp"

namespace flexi::runtime::net {

constexpr std::string_view kQueryOrigin = "query.", kHeaderOrigin = "header.", kSenderOrigin = "sender";

/// In lower case, except for the part after "query.".
inline std::string normalized_origin_name(std::string_view name) {
  auto lower = in_lower_case(name);
  if (lower.starts_with(kQueryOrigin)) lower.replace(kQueryOrigin.size(), lower.npos, name.substr(kQueryOrigin.size()));
  return lower;
}

/// Whether the header or query field usually holds a secret, and is therefore never stored.
inline bool is_credential_origin(std::string_view name) {
  constexpr std::string_view kNames[] = {
      "header.authorization",
      "header.proxy-authorization",
      "header.cookie",
      "header.set-cookie",
      "header.x-api-key",
      "header.x-gitlab-token",
      "header.x-flexi-process-key",
      "header.x-hub-signature",
      "header.x-hub-signature-256",
      "header.stripe-signature",
      "header.x-slack-signature",
      "header.webhook-signature",
      "header.svix-signature",
      "query.access_token",
      "query.api_key",
      "query.apikey",
      "query.authorization",
      "query.client_secret",
      "query.passkey",
      "query.password",
      "query.secret",
      "query.signature",
      "query.token"};
  return std::ranges::count(kNames, in_lower_case(name)) > 0;
}

}  // namespace flexi::runtime::net
