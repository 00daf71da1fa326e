// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/request.hpp"
#include "core/result.hpp"

namespace flexi::services::authentication {

/// A provider's public key.
struct ProviderKey {
  std::string id{}, pem{};
  bool is_rsa = false;  ///< otherwise P-256
};

/// The keys of a JWK Set that can verify an ID token. Others are left out.
std::vector<ProviderKey> read_provider_keys(const std::string& jwks);

/// @return the claims, as a JSON object; unauthenticated unless one of the keys has signed it, with RS256, RS384, RS512
/// or ES256
core::Result<std::string> verify_id_token(const std::string& token, const std::vector<ProviderKey>& keys);

/// What a provider says of a user. What it does not say is empty.
struct ProviderProfile {
  std::string subject{}, email{}, first_name{}, last_name{};
  bool is_email_verified = false;
  bool has_email_verified = false;  ///< the claim is present, whether true or false
  core::Timestamp logged_in_at{};

  /// Of an ID token's claims, or of the response of the UserInfo endpoint.
  static ProviderProfile of(const std::string& claims);
};

struct ExpectedClaims {
  std::string_view issuer, client_id, nonce;
};

/// @return unauthenticated, whose detail names the claim
/// Source: OpenID Connect Core 1.0 section 3.1.3.7
core::Result<ProviderProfile> check_id_claims(const std::string& claims, const ExpectedClaims& expected,
                                              core::Timestamp now);

}  // namespace flexi::services::authentication
