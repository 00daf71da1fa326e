// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "core/result.hpp"

namespace flexi::connectors::nats {

/// The fields `jwt` and `sig` of CONNECT.
struct SignedLogin {
  std::string jwt, signature;
};

/// Signs the server's nonce with the user's key from a credentials file, as `nsc` writes it.
core::Result<SignedLogin> sign_login(const std::string& credentials_file, std::string_view nonce);

}  // namespace flexi::connectors::nats
