// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <ctime>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace flexi::transports::http {

/// Who signs what comes to `POST /hooks/<action>`, by the names that `hook` may have.
enum class HookKind { github, stripe, slack, standard, hmac, open };

/// How a sender of kind `hmac` signs the body.
struct HmacScheme {
  std::string header{}, prefix{}, id_header{};
  std::string algorithm = "sha256", encoding = "hex";
};

/// A header of the request by its name; empty: it has none.
using HeaderOf = std::function<std::string_view(std::string_view name)>;

/// "webhook-id" for "id", or else "svix-id", its name before it became a standard.
std::string_view standard_header(const HeaderOf& header, const std::string& part);

/// What a webhook's receiver checks: "v1,<base64>" for each key. Source: Standard Webhooks, "Signature scheme"
std::string sign_standard(const std::vector<std::string>& keys, std::string_view id, std::string_view timestamp,
                          std::string_view body);

/// Whether one of the keys has signed these very bytes, and lately, where the provider signs the time, too. Takes as
/// long for any wrong signature.
/// @return unauthenticated that says what to look at
core::Result<void> check_signature(HookKind kind, const std::vector<std::string>& keys, const HeaderOf& header,
                                   std::string_view body, std::time_t now, const HmacScheme& scheme = {});

}  // namespace flexi::transports::http
